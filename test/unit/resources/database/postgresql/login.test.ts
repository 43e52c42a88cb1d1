import { test } from 'tap';

const lib = '../../../../../lib';

test('a login whose process did not end by itself says nothing about the server', async (t) => {
  const resultOf = (...command: string[]) => {
    const mocks = { [`${lib}/host/programs/self`]: { selfCommand: () => command } };
    return t.mockRequire(`${lib}/resources/database/postgresql/login`, mocks).tryLogin({}, 60_000);
  };
  t.equal(await resultOf('sh', '-c', 'kill -KILL $$'), 'late');
  t.equal(await resultOf('/nonexistent'), 'late');
  t.equal(await resultOf('false'), 'broken');
  t.equal(await resultOf('echo', '"accepted"'), 'accepted');
});
