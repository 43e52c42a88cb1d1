import type { CheckFacts } from '../../../../../lib/commands/check/inspect';
import type { TableFacts } from '../../../../../lib/inspection/facts/xcat';
import type { Edits } from '../samples';

/** A defect, and the check that reports it. */
export interface Defect {
  readonly id: string;
  readonly state: 'warning' | 'problem';
  readonly evidence: RegExp;
  readonly advice?: RegExp;
  readonly look?: (good: CheckFacts) => Partial<CheckFacts>;
  readonly edits?: Edits;
  /** Other checks that report the same defect. */
  readonly also?: readonly string[];
  readonly on?: 'passive';
}

export const storage = (changes: object) => (good: CheckFacts) => ({
  storage: { known: { ...('known' in good.storage ? good.storage.known : {}), ...changes } } as CheckFacts['storage'],
});
export const tables = (changes: Partial<TableFacts>) => (good: CheckFacts) => ({
  tables: { known: { ...('known' in good.tables ? good.tables.known : {}), ...changes } } as CheckFacts['tables'],
});
export const names = (changes: object) => (good: CheckFacts) => ({
  names: { known: { ...('known' in good.names ? good.names.known : {}), ...changes } } as CheckFacts['names'],
});
export const noTool = (name: string) => (good: CheckFacts) => ({
  tools: { known: { ...('known' in good.tools ? good.tools.known : {}), [name]: false } } as CheckFacts['tools'],
});
export const site = (changes: Record<string, string>) => (good: CheckFacts) => {
  const rows = 'known' in good.tables ? good.tables.known.site : [];
  const kept = rows.filter(({ key }) => changes[key ?? ''] === undefined);
  return tables({ site: [...kept, ...Object.entries(changes).map(([key, value]) => ({ key, value }))] })(good);
};
/** Changes the provisioning network. */
export const provisioning = (changes: Record<string, string>) => (good: CheckFacts) => {
  const [row] = 'known' in good.tables ? good.tables.known.networks : [];
  return tables({ networks: [{ ...row, ...changes }] })(good);
};
export const inCib = (pattern: RegExp | string, text: string): Edits => ({ cib: (cib) => cib.replace(pattern, text) });
export const inMon = (pattern: RegExp | string, text: string): Edits => ({ mon: (mon) => mon.replace(pattern, text) });
export const constraint = (text: string) => inCib('</constraints>', `${text}</constraints>`);
export const meta = (name: string, value: string) =>
  inCib(
    '<nvpair name="failure-timeout"',
    `<nvpair id="x" name="${name}" value="${value}"/><nvpair name="failure-timeout"`,
  );
export const filesystem =
  '<primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="fs-i"><nvpair id="fs-d" name="directory" value="/shared"/></instance_attributes></primitive></resources>';
export const failure = (code: number, reason: string) =>
  inMon(
    '</resources>',
    `</resources><failures><failure op_key="xcat-services_monitor_20000" node="mn2" exitstatus="x" exitreason="${reason}" exitcode="${code}" task="monitor" last-rc-change="2026-11-25 04:06:07Z"/></failures>`,
  );
export const day = (text: string) => (good: CheckFacts) => ({
  certificates: {
    known: ('known' in good.certificates ? good.certificates.known : []).map((one) => ({
      ...one,
      expires: new Date(text),
    })),
  },
});

export function goodAddresses(): Partial<CheckFacts> {
  return {
    addresses: {
      known: [
        { nic: 'eth0', ip: '10.88.0.1', prefix: 24, label: undefined },
        { nic: 'eth0', ip: '10.88.0.100', prefix: 24, label: undefined },
      ],
    },
  };
}

/** Moves xcat-vip behind xcat-db in the group. */
export function swapped(cib: string): string {
  const [vip = ''] = /<primitive id="xcat-vip".*?<\/primitive>/s.exec(cib) ?? [];
  const [db = ''] = /<primitive id="xcat-db".*?<\/primitive>/s.exec(cib) ?? [];
  return cib.replace(vip, '<first/>').replace(db, `${db}${vip}`).replace('<first/>', '');
}
