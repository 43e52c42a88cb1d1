import { test } from 'tap';
import { parseApacheListing } from '../../../../lib/host/programs/apache';

test('an empty section, which Apache lists without a closing tag, hides no later directive', async (t) => {
  const listing = `<Directory /a>
<VirtualHost *:81>
#  10:
<VirtualHost *:80>
  <Directory /a>
  <Directory /b>
    <Files x>
    Options None
  </Directory>
  DocumentRoot /srv
</VirtualHost>
<Location /c>
Alias /install /install
`;
  const { main, virtualHosts } = parseApacheListing(listing);
  t.same(main, [{ name: 'alias', words: ['/install', '/install'] }]);
  t.same(virtualHosts, [
    { addresses: ['*:81'], directives: [] },
    { addresses: ['*:80'], directives: [{ name: 'documentroot', words: ['/srv'] }] },
  ]);
});
