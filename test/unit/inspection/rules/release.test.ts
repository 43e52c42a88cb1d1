import { test } from 'tap';
import { pacemakerReleaseFinding } from '../../../../lib/inspection/rules/cluster';

test('Pacemaker before 2.0.5 is refused, and before 2.1.0 gets a warning', async (t) => {
  for (const release of ['1.1.23-1.el7_9.1', '2.0.1', '2.0.4-6.el8_3.2-2deceaa3ae']) {
    t.match(
      pacemakerReleaseFinding(release, undefined),
      { severity: 'problem', evidence: /older than 2\.0\.5/ },
      release,
    );
  }
  for (const release of ['2.0.5', '2.0.5+20201202.ba59be712-150300.4.21.1', '2.0.10']) {
    t.match(
      pacemakerReleaseFinding(release, release),
      { severity: 'warning', evidence: /older than 2\.1\.0/ },
      release,
    );
  }
  for (const release of ['2.1.0', '2.1.10-1.el9', '3.0.0', '10.0.0', undefined]) {
    t.equal(pacemakerReleaseFinding(release, release), undefined, String(release));
  }
});

test('in a cluster that is being upgraded, the older release counts', async (t) => {
  t.match(pacemakerReleaseFinding('2.1.5', '2.0.3-4b1f869f0f'), {
    severity: 'problem',
    evidence: /DC has Pacemaker 2\.0\.3,/,
  });
  t.match(pacemakerReleaseFinding('2.0.5', '2.0.3'), { severity: 'problem' });
  t.match(pacemakerReleaseFinding('2.0.5', '2.1.5'), {
    severity: 'warning',
    evidence: /^this node has Pacemaker 2\.0\.5,/,
  });
});
