galaxy_info:
  description: Sets up a node of a highly available xCAT management node pair with xcatha
  license: EPL-2.0
  min_ansible_version: "2.10"
