import { type Defect, inCib, inMon } from './edits';

export const fencingDefects: readonly Defect[] = [
  {
    id: 'fencing-enabled',
    state: 'problem',
    evidence: /startup-fencing=false/,
    edits: inCib(
      '<nvpair id="cib-bootstrap-options-stonith-enabled"',
      '<nvpair id="startup" name="startup-fencing" value="false"/><nvpair id="cib-bootstrap-options-stonith-enabled"',
    ),
  },
  {
    id: 'fencing-enabled',
    state: 'problem',
    evidence: /stonith-enabled=false/,
    edits: inCib('name="stonith-enabled" value="true"', 'name="stonith-enabled" value="false"'),
  },
  {
    id: 'fencing-devices',
    state: 'problem',
    evidence: /no fencing device/,
    edits: inCib(/class="stonith" type="fence_lab"/g, 'class="ocf" type="Dummy"'),
  },
  {
    id: 'fencing-devices',
    state: 'problem',
    evidence: /mn1/,
    edits: inCib('name="pcmk_host_list" value="mn1"', 'name="pcmk_host_list" value="mn2"'),
    also: ['fencing-placement'],
  },
  {
    id: 'fencing-devices',
    state: 'problem',
    evidence: /^mn2 has no fencing level, so the cluster treats fence-xcatha as its fencing device/,
    edits: inCib(/<fencing-level id="level-mn2"[^>]*>/, ''),
    also: ['fencing-tie'],
  },
  {
    id: 'fencing-devices',
    state: 'problem',
    evidence: /^mn2 cannot be fenced: level 1 of mn2 \(fence-xcatha\) has no fencing device after the arbiter$/,
    edits: inCib('devices="fence-xcatha,fence-mn2"', 'devices="fence-xcatha"'),
    also: ['fencing-levels'],
  },
  {
    id: 'fencing-devices',
    state: 'problem',
    evidence: /^mn1 has no fencing device but kdump/,
    edits: inCib(/class="stonith" type="fence_lab"/g, 'class="stonith" type="fence_kdump"'),
  },
  {
    id: 'fencing-devices',
    state: 'problem',
    evidence: /^fence-mn1 lacks the meta attribute provides=unfencing/,
    look: () => ({ fenceTraits: { known: { 'fence-mn1': { cutsStorage: true, needsUnfencing: true } } } }),
  },
  {
    id: 'fencing-levels',
    state: 'warning',
    evidence: /^level 2 of mn1 is never tried/,
    edits: inCib(
      '</fencing-topology>',
      '<fencing-level id="again" target="mn1" index="2" devices="fence-xcatha,fence-mn1"/>$&',
    ),
  },
  {
    id: 'fencing-levels',
    state: 'warning',
    evidence: /^sbd is in no fencing level of mn1/,
    edits: inCib('</resources>', '<primitive id="sbd" class="stonith" type="fence_sbd"/></resources>'),
  },
  {
    id: 'fencing-levels',
    state: 'warning',
    evidence: /^fence-mn1 lacks pcmk_off_timeout=180s/,
    edits: inCib('name="pcmk_reboot_action" value="off"', 'name="pcmk_reboot_timeout" value="180s"'),
  },
  {
    id: 'fencing-tie',
    state: 'problem',
    evidence: /^fence-xcatha has ip=10.88.0.99, but the virtual address is 10.88.0.100$/,
    edits: inCib(
      'type="fence_xcatha"/>',
      'type="fence_xcatha"><instance_attributes id="a"><nvpair id="a-ip" name="ip" value="10.88.0.99"/></instance_attributes></primitive>',
    ),
  },
  {
    id: 'fencing-tie',
    state: 'warning',
    evidence: /^fencing is delayed by up to 30s/,
    edits: inCib('name="pcmk_reboot_action" value="off"', 'name="pcmk_delay_max" value="30s"'),
  },
  {
    id: 'fencing-tie',
    state: 'warning',
    evidence: /each may fence the other at once/,
    edits: inCib('devices="fence-xcatha,fence-mn2"', 'devices="fence-mn2"'),
  },
  {
    id: 'fencing-placement',
    state: 'warning',
    evidence: /fence-mn1/,
    edits: inCib(/<rsc_location id="fence-mn1[^>]*>/, ''),
  },
  {
    id: 'fencing-tie',
    state: 'warning',
    evidence: /each may fence the other at once/,
    edits: inCib(/<fencing-topology>.*<\/fencing-topology>/, ''),
    also: ['fencing-devices'],
  },
  {
    id: 'fencing-failures',
    state: 'problem',
    evidence: /start of fence-xcatha on mn1: not installed/,
    edits: inMon(
      '</resources>',
      '</resources><failures><failure op_key="fence-xcatha_start_0" node="mn1" exitreason="not installed" exitcode="5" task="start"/></failures>',
    ),
  },
  {
    id: 'fencing-failures',
    state: 'problem',
    evidence: /monitor of fence-mn2 on mn1: timed out/,
    edits: inMon(
      '</resources>',
      '</resources><failures><failure op_key="fence-mn2_monitor_60000" node="mn1" exitreason="timed out" exitcode="1" task="monitor"/></failures>',
    ),
  },
  {
    id: 'fencing-failures',
    state: 'problem',
    evidence: /reboot of mn1: failed/,
    edits: inMon(
      '</resources>',
      '</resources><fence_history><fence_event target="mn1" action="reboot" status="failed"/></fence_history>',
    ),
  },
];
