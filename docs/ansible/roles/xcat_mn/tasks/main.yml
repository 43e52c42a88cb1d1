# Hosts run one at a time (throttle): the first copies xCAT's data to the shared directory, and the others join.
# The options replace /etc/xcatha.conf only after the set-up has accepted them, because later commands read that file.
- name: Set up the host
  vars:
    xcat_mn_draft: /run/xcatha-ansible.conf
  block:
    - name: Write the options to a draft
      ansible.builtin.copy:
        dest: "{{ xcat_mn_draft }}"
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
      changed_when: false
      check_mode: false
      diff: false

    # Exit code 2 is a refusal; Ansible shows the reasons from stderr. A plan without changes is "ok".
    - name: Plan the set-up
      ansible.builtin.command:
        argv: [xcatha-setup, --config, "{{ xcat_mn_draft }}", --dry-run, --json]
      register: xcat_mn_plan
      changed_when: xcat_mn_plan.rc == 0 and (xcat_mn_plan.stdout | from_json).changes
      check_mode: false
      throttle: 1

    - name: Show the warnings of the plan
      ansible.builtin.debug:
        msg: "{{ xcat_mn_plan.stderr_lines }}"
      when: xcat_mn_plan.stderr_lines | length > 0

    - name: Run the set-up
      ansible.builtin.command:
        argv: [xcatha-setup, --config, "{{ xcat_mn_draft }}", --json]
      register: xcat_mn_run
      when: xcat_mn_plan is changed and not ansible_check_mode
      throttle: 1

    - name: Show the warnings and remarks of the set-up
      ansible.builtin.debug:
        msg: "{{ (xcat_mn_run.stdout | from_json).remarks }}"
      when: xcat_mn_run is changed and (xcat_mn_run.stdout | from_json).remarks | length > 0

    # Ansible escapes what it shows, so the commands among the remarks cannot be pasted from its output.
    - name: Save the remarks in /root/xcatha-remarks.txt, from which their commands can be pasted
      ansible.builtin.copy:
        content: "{{ (xcat_mn_run.stdout | from_json).remarks | join('\n') }}\n"
        dest: /root/xcatha-remarks.txt
        backup: true
        owner: root
        group: root
        mode: "0600"
      when: xcat_mn_run is changed and (xcat_mn_run.stdout | from_json).remarks | length > 0

    - name: Write /etc/xcatha.conf
      ansible.builtin.copy:
        src: "{{ xcat_mn_draft }}"
        remote_src: true
        dest: /etc/xcatha.conf
        owner: root
        group: root
        mode: "0600"

  always:
    - name: Delete the draft
      ansible.builtin.file:
        path: "{{ xcat_mn_draft }}"
        state: absent
      changed_when: false
      check_mode: false
      diff: false
