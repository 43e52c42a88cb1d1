# The xCAT double (stands in for xCAT in tests). Its makedhcp calls this method, as the real one does, before it installs a new file.
package xCAT::DHCP::Backend::Kea;

# The double has Kea check the file afterwards.
sub validate_dhcp4_config { return {} }

1;
