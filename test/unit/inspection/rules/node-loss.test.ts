import { test } from 'tap';
import { votesFinding } from '../../../../lib/inspection/rules/node-loss';
import { parseVotes } from '../../../../lib/pacemaker/votequorum';
import { clusterOf } from '../../commands/check/samples';

/** What `corosync-quorumtool -s -p -i` prints on mn2. */
function printed(expected: number, quorum: number, flags: string, [first, second] = ['NR', 'NR'], device = ''): string {
  return `Quorum information
------------------
Quorum provider:  corosync_votequorum
Nodes:            2
Node ID:          2
Quorate:          Yes

Votequorum information
----------------------
Expected votes:   ${expected}
Highest expected: ${expected}
Total votes:      2
Quorum:           ${quorum}  
Flags:            ${flags} 

Membership information
----------------------
    Nodeid      Votes    Qdevice Name
         1          1 ${first.padStart(10)} 10.88.0.1
         2          1 ${second.padStart(10)} 10.88.0.2 (local)
${device}`;
}

const withDevice = 'quorum {\n  device {\n    model: net\n  }\n}\n';
const voting = '         0          1            Qdevice';
const silent = '         0          0            Qdevice (votes 1)';

test('the current votes determine whether mn1 keeps quorum when mn2 is lost', async (t) => {
  const cluster = await clusterOf();
  const tieBreaker = printed(2, 2, 'Quorate AutoTieBreaker');
  const cases: [string, string, RegExp][] = [
    [printed(2, 1, '2Node Quorate WaitForAll'), '', /^keeps$/],
    [printed(2, 2, 'Quorate'), 'quorum.two_node: 1', /mn1 would have no quorum, because two_node is not in effect/],
    [printed(3, 2, 'Quorate Qdevice', ['A,V,NMW', 'A,V,NMW'], voting), withDevice, /^keeps$/],
    [printed(3, 2, 'Quorate Qdevice', ['A,V,NMW', 'A,NV,NMW'], silent), withDevice, /^keeps$/],
    [printed(3, 2, 'Quorate Qdevice', ['A,NV,NMW', 'A,V,NMW'], voting), withDevice, /device does not vote/],
    [printed(3, 2, 'Quorate Qdevice', ['NR', 'A,V,NMW'], voting), withDevice, /corosync-qdevice does not run there/],
    [printed(3, 2, 'Quorate Qdevice', ['NA,NV,NMW', 'A,V,NMW'], voting), withDevice, /corosync-qdevice does not run/],
    [printed(3, 2, 'Quorate'), withDevice, /corosync-qdevice does not run/],
    [printed(3, 2, 'Quorate'), '', /would have no quorum$/],
    [tieBreaker, '', /^keeps$/],
    [tieBreaker, 'quorum.auto_tie_breaker_node: highest', /no quorum/],
    ['Cannot initialize CMAP service', withDevice, /not known/],
  ];
  for (const [text, corosync, expected] of cases) {
    const finding = votesFinding(cluster, { node: 'mn2', votes: parseVotes(text), corosync });
    t.match(finding?.evidence ?? 'keeps', expected);
  }
});
