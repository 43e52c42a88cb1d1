// Run as a program, with a request as JSON and the number of the change to the file system before which it kills itself.
import fs from 'node:fs';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { settleAccounts } from '../../../../../lib/resources/host-files/accounts/settle';

const request = JSON.parse(process.argv[2]);
let stepsLeft = Number(process.argv[3]);
for (const name of ['fsyncSync', 'linkSync', 'renameSync']) {
  const original = fs[name];
  fs[name] = (...args) => {
    if (stepsLeft-- === 0) process.kill(process.pid, 'SIGKILL');
    return original(...args);
  };
}
const nothing = () => false;
void settleAccounts({
  ...request,
  isContinuing: false,
  keepOwn: [],
  isIgnored: nothing,
  keep: nothing,
  log: nothing,
  deadline: Deadline.in(30_000),
});
