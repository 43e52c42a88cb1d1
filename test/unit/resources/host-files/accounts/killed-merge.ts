// Run as a program, with a request as JSON and the number of the change to the file system before which it kills itself.
import fs from 'node:fs';
import { Deadline } from '../../../../../lib/ocf/deadline';
import { prepareToFollow } from '../../../../../lib/resources/host-files/accounts/follow';
import { settleAccounts } from '../../../../../lib/resources/host-files/accounts/settle';
import { summarizeSaved } from '../../../../../lib/resources/host-files/accounts/summary';
import './home-owner';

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
const access = {
  ...request,
  isIgnored: nothing,
  keep: nothing,
  log: nothing,
  skipped: [],
  deadline: Deadline.in(30_000),
};
if (request.role === 'passive') {
  const fetch = async () => request.saved.entries;
  void prepareToFollow({ ...access, summary: summarizeSaved(request.saved), fetch }).then((apply) => apply(access));
} else {
  void settleAccounts({ ...access, isContinuing: false });
}
