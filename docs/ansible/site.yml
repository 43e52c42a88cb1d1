# Usage: ansible-playbook -i INVENTORY site.yml
# Put both nodes in the group xcat_mn, the one with the xCAT data first. They need the packages xcat, pacemaker, corosync and xcatha,
# a running cluster with fencing, and the shared directory.
# Set xcat_mn_options in the inventory's group_vars or host_vars; roles/xcat_mn/defaults/main.yml has an example.
- hosts: xcat_mn
  become: true
  serial: 1
  roles:
    - xcat_mn
