# Long options of xcatha-setup, written to /etc/xcatha.conf. Use the same values on both nodes.
xcat_mn_options:
  shared-directory: /shared/xcat
  nic: eth0
  vip: 10.0.0.100
  hostname: xcatmn
  # A blank disk of each host, to be replicated; it may differ between the hosts:
  # drbd: /dev/sdb
  # Write a repeated option as a list:
  # fence:
  #   - mn1=fence_ipmilan:lanplus=1,ip=10.0.1.11,username=root,password=@/root/ipmi.password
  #   - mn2=fence_ipmilan:lanplus=1,ip=10.0.1.12,username=root,password=@/root/ipmi.password
