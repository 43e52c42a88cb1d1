# Usage: ansible-playbook -i INVENTORY site.yml
# Put both nodes in the group xcat_mn, the one with the xCAT data first. They need the packages xcat, pacemaker, corosync and xcatha,
# a running cluster with fencing, and the shared directory.
- hosts: xcat_mn
  become: true
  serial: 1
  roles:
    - role: xcat_mn
      vars:
        xcat_mn_options:
          shared-directory: /shared/xcat
          nic: eth0
          vip: 10.0.0.100
          hostname: xcatmn
