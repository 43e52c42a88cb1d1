import { test } from 'tap';
import { withTrusted } from '../../../lib/services/consoles';

const file = (access: string) => `access * {\n${access}}\ndefault * {\n  master localhost;\n}\n`;

test('conserver trusts the addresses of each node that has been active', async (t) => {
  const made = '  trusted 127.0.0.1;\n  trusted 10.0.0.100;\n  trusted 10.0.0.21,mn1;\n';
  const own = ['127.0.0.1', '10.0.0.2', '10.0.0.100', '10.1.0.2'];
  const corrected = withTrusted(file(made), own);
  t.equal(corrected, file(`${made}  trusted 10.0.0.2,10.1.0.2;\n`));
  t.equal(withTrusted(corrected, own), corrected);
});

test('an access block that xCAT has not written is left alone', async (t) => {
  const own = file('  allowed 127.0.0.1;\n');
  t.equal(withTrusted(own, ['10.0.0.2']), own);
});
