# Hosts run one at a time (throttle): the first copies xCAT's data to the shared directory, and the others join.
- name: Write /etc/xcatha.conf
  ansible.builtin.copy:
    dest: /etc/xcatha.conf
    owner: root
    group: root
    mode: "0600"
    content: |
      # Written by Ansible.
      {% for key, value in xcat_mn_options.items() %}
      {% for one in ([value] if (value is string or value is number or value is boolean) else value) %}
      {{ key }} = "{{ one | ternary('yes', 'no') if one is boolean else one }}"
      {% endfor %}
      {% endfor %}
  register: xcat_mn_conf

# If the cluster mounts the shared directory, only the active node sees it. A passive node that is already set up is then skipped,
# except with DRBD, where the set-up examines its disk.
- name: Check whether the host is set up
  ansible.builtin.stat:
    path: /var/lib/xcatha/set.json
  register: xcat_mn_set

- name: Check whether the shared directory is mounted
  ansible.builtin.stat:
    path: "{{ xcat_mn_options['shared-directory'] }}/.xcatha/manifest.json"
  register: xcat_mn_data

# Exit code 2 is a refusal; Ansible shows the reasons from stderr. A plan without changes is "ok".
# With --check the file is not written, so changed options cannot be planned.
- name: Plan the set-up
  ansible.builtin.command:
    argv: [xcatha-setup, --dry-run, --json]
  register: xcat_mn_plan
  changed_when: xcat_mn_plan.rc == 0 and (xcat_mn_plan.stdout | from_json).changes
  when:
    - not (ansible_check_mode and xcat_mn_conf is changed)
    - xcat_mn_data.stat.exists or not xcat_mn_set.stat.exists or 'drbd' in xcat_mn_options
  check_mode: false
  throttle: 1

- name: Run the set-up
  ansible.builtin.command:
    argv: [xcatha-setup, --yes]
  when: xcat_mn_plan is changed and not ansible_check_mode
  throttle: 1
