import { blockedScenarios } from './scenarios/blocked-failover';
import { lifecycleTests } from './scenarios/lifecycle';

// Pacemaker 3 and crmsh 5. Their differences affect the set-up, moves and the rejoining of a failed node.

lifecycleTests({
  profile: 'debian13',
  engine: 'sqlite',
  attach: 'bind',
  without: ['certificates', 'set-up again', 'kill', 'poweroff'],
  afterwards: blockedScenarios,
});
