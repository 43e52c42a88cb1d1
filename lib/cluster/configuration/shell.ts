import { isInstalled } from '../../host/programs/run';

/** The two shells that administrators talk to a cluster with. */
export type ClusterShell = 'crm' | 'pcs';

/** What crm and pcs call the same thing; all advice is written for crm. */
const translations: readonly (readonly [crm: RegExp, pcs: string])[] = [
  [/\bcrm status\b/g, 'pcs status'],
  [/\bcrm resource move (\S+) force\b/g, 'pcs resource move $1'],
  [/\bcrm resource (cleanup|clear|restart|manage)\b/g, 'pcs resource $1'],
  [/\bcrm resource maintenance (\S+) off\b/g, 'pcs resource meta $1 maintenance=false'],
  [/\bcrm resource start fence-xcatha\b/g, 'pcs stonith enable fence-xcatha'],
  [/ meta target-role=Stopped\b/g, ' --disabled'],
  [/\bcrm resource start\b/g, 'pcs resource enable'],
  [/\bcrm resource stop\b/g, 'pcs resource disable'],
  [/\bcrm resource param (\S+) set (\S+) (\S+)/g, 'pcs resource update $1 $2=$3'],
  [/\bcrm resource param (\S+) delete (\S+)/g, 'pcs resource update $1 $2='],
  [/\bcrm configure property\b/g, 'pcs property set'],
  [/\bcrm configure location \S+ (\S+) -inf: (\S+)/g, 'pcs constraint location $1 avoids $2'],
  [/\bcrm configure modgroup (\S+) remove\b/g, 'pcs resource group remove $1'],
  [/\bcrm configure primitive … stonith:…/g, 'pcs stonith create …'],
  [/\bcrm configure primitive (\S+) stonith:(\S+) params\b/g, 'pcs stonith create $1 $2'],
  [/\bcrm configure delete\b/g, 'pcs constraint delete'],
  [/\bcrm configure edit\b/g, 'pcs resource update'],
  [/\bcrm cluster init sbd\b/g, 'pcs stonith sbd enable'],
  [/\bcrm node online\b/g, 'pcs node unstandby'],
  [/\bcrm node ready\b/g, 'pcs node unmaintenance'],
];

/** The shell that this node has: pcs where there is no crm. */
export function shellHere(): ClusterShell {
  return shellAmong({ crm: isInstalled('crm'), pcs: isInstalled('pcs') });
}

/** The same, where it is known already which programs there are. */
export function shellAmong({ crm, pcs }: Readonly<Record<string, boolean>>): ClusterShell {
  return crm || !pcs ? 'crm' : 'pcs';
}

/** Advice in the words of a shell. Whatever names a command of crm to an administrator goes through here. */
export function inShell(advice: string, shell: ClusterShell = shellHere()): string {
  if (shell === 'crm') return advice;
  const withLevels = advice.replace(/\bcrm configure fencing_topology (.*?)(?=, |$)/g, (_command, text: string) =>
    pcsLevels(text),
  );
  return translations.reduce((text, [crm, pcs]) => text.replace(crm, pcs), withLevels);
}

/** crm takes a whole topology, `NODE: LEVEL LEVEL NODE: LEVEL`; pcs takes one level at a time. */
function pcsLevels(topology: string): string {
  const commands = topology.split(/ (?=\S+:)/).flatMap((part) => {
    const [node = '', ...levels] = part.split(/:? /);
    return levels.map((devices, at) => `pcs stonith level add ${at + 1} ${node} ${devices.replaceAll(',', ' ')}`);
  });
  return commands.join(' and ');
}
