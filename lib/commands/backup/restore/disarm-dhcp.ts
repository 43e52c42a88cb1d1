import { replaceFile } from '../../../host/files/atomic-file';
import { applyEdits, endOfList } from '../../../host/files/config-tokens';
import { readLocalFile } from '../../../host/files/local-file';
import { iscLeases } from '../../../resources/services/data/daemon-configs';
import { iscConfPaths } from '../../../resources/services/dhcp/dhcpd';
import { kea } from '../../../resources/services/dhcp/kea';
import { keaValuesWithoutReservations } from '../../../resources/services/dhcp/kea-conf';

// makedhcp sends a node that is set to install Windows to proxydhcp-xcat, past its boot file (docs/xcat.md, section 6).

/** Ends these referrals in the data set in `directory`. The nodes then get no boot file, and start from their disks. Throws system errors. */
export async function disarmDhcpHosts(directory: string): Promise<void> {
  for (const path of [...iscLeases, ...iscConfPaths]) await edit(directory + path, withoutIscReferrals);
  for (const path of kea.files) await edit(directory + path, withoutKeaReferrals);
}

async function edit(path: string, change: (text: string) => string): Promise<void> {
  const text = readLocalFile(path, 'latin1') ?? '';
  const changed = change(text);
  if (changed !== text) await replaceFile(path, Buffer.from(changed, 'latin1'));
}

const iscReferral =
  /(filename = "";)\s+(?:option vendor-class-identifier|supersede vendor-class-identifier =) "PXEClient";/g;

function withoutIscReferrals(text: string): string {
  return text.replace(iscReferral, '$1');
}

/** With Kea, each referral is a client class, which xCAT marks with this purpose. */
const keaReferral = '"proxydhcp-deferral"';

function withoutKeaReferrals(text: string): string {
  if (!text.includes(keaReferral)) return text;
  const lists = keaValuesWithoutReservations(text).filter(
    ({ key, token }) => key === 'client-classes' && token.text === '[',
  );
  const edits = lists.flatMap(({ token, children }) => {
    const end = endOfList(text, token.end);
    const entries = children.map((entry) => text.slice(entry.token.start, entry.comma?.start ?? end));
    const others = entries.filter((entry) => !entry.includes(keaReferral));
    if (others.length === entries.length) return [];
    return { path: token.path, start: token.end, end, text: `\n${others.join(',\n')}` };
  });
  return applyEdits(text, edits);
}
