import { isListed } from './programs';

// Every directive that xcatha writes, in its own units and in drop-ins. `Name` allows any value, `Name=value` only that one. Add a word
// only after you have found it in src/core/load-fragment-gperf.gperf.m4 of systemd 239, Red Hat's branch rhel-8.10.0.

const directives: Readonly<Record<string, string>> = {
  Unit: `After Before CollectMode=inactive-or-failed ConditionPathExists Conflicts DefaultDependencies Description Documentation
    IgnoreOnIsolate PartOf StartLimitBurst StartLimitIntervalSec Wants`,
  // ExecCondition is a backport, which EL8 has from 8.3 on.
  Service: `EnvironmentFile ExecCondition ExecReload ExecStart ExecStartPost ExecStartPre ExecStop ExecStopPost GuessMainPID
    IOSchedulingClass=best-effort IOSchedulingPriority KillMode=control-group KillMode=mixed KillMode=process KillSignal LogLevelMax Nice
    OOMScoreAdjust PIDFile RemainAfterExit Restart=always Restart=no
    Restart=on-abort Restart=on-failure RestartForceExitStatus RestartSec RuntimeDirectory RuntimeDirectoryPreserve StandardError=journal
    StandardInput=socket StartLimitInterval SuccessExitStatus SyslogIdentifier SyslogLevel TimeoutStartSec TimeoutStopSec Type=forking
    Type=oneshot User`,
  Socket: 'Accept ExecStartPost ExecStopPost FreeBind ListenStream MaxConnections Transparent TriggerLimitIntervalSec',
  Path: 'PathChanged PathModified Unit',
  Timer: 'AccuracySec OnActiveSec OnUnitInactiveSec',
  Install: 'WantedBy',
  // For systemd-networkd, which Enterprise Linux does not ship. Checked in systemd 243; Ubuntu 22.04 has 249.
  Network: 'Address KeepConfiguration',
};

/** Whether the list has this line, in any section unless one is given. */
export function isListedDirective(line: string, section?: string): boolean {
  return isListed(line, section === undefined ? Object.values(directives).join(' ') : directives[section]);
}

/** The lines of a unit file or drop-in that the list does not have for their section. */
export function unlistedDirectives(text: string): string[] {
  let section = '';
  return text.split('\n').filter((line) => {
    section = /^\[(\w+)\]$/.exec(line)?.[1] ?? section;
    return /^\w+=/.test(line) && !isListedDirective(line, section);
  });
}
