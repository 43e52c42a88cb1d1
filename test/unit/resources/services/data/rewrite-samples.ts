import fc from 'fast-check';
import { readdressConfig } from '../../../../../lib/resources/services/data/peer-addresses';
import { replaceHostsInText } from '../../../../../lib/resources/services/data/settings';
import { dhcpConfigForVips as correctedDhcp } from '../../../../../lib/resources/services/dhcp/configuration';
import { namedConfigForVips as correctedDns } from '../../../../../lib/resources/services/dns/addresses';
import { namedSettings } from '../../../../../lib/resources/services/dns/listen-on';

// A configuration for each server, with blanks between all tokens. «old→new» marks what a rewrite changes.

export const vip = '10.0.0.100';
export const hosts = new Map(['10.0.0.1', '10.0.0.2', 'mn1', 'mn2', 'mn1.c.test'].map((host) => [host, vip]));
const virtual = [{ ip: vip, prefix: 24 }];

export const samples = {
  dhcpd: `option routes code 121 = array of unsigned integer 8 ; option licences code 224 = ip-address ;
    option routes 24 , 10 , 9 , 0 , 10 , 0 , 0 , 1 ; option licences 10.0.0.1 ;
    subnet 10.0.0.0 netmask 255.255.255.0 { «→server-identifier ${vip} ;» range 10.0.0.2 10.0.0.9 ;
      next-server «mn1.c.test.→${vip}» ; option routers «mn1→${vip}» ; server-name "«mn1→${vip}»" ;
      option log-servers «mn1 , 10.0.0.11 , mn2→${vip} , 10.0.0.11» ; option ntp-servers ${vip} «, 10.0.0.2→» ;
      if option host-name = "http://mn1/" { filename "https://mn1.c.test/" ; }
      else { filename = concat ( "http://«mn1→${vip}»:80/mn1/#;" , "10.0.0.1" ) ; }
      zone c.test. { primary «10.0.0.1→${vip}» ; } }
    host mn2 { fixed-address 10.0.0.2 ; option host-name "mn2" ; option root-path "iscsi:«mn1→${vip}»:6:3260:0:mn1" ;
      supersede server.next-server = «a:0:0:1→0a:00:00:64» ; }`,
  'kea-dhcp4': `{ "Dhcp4" : { "user-context" : { "note" : "dynamic range here" , "next-server" : "10.0.0.1" } ,
    "subnet4" : [ { "id" : 1 , "subnet" : "10.0.0.0/24" , "next-server" : "«10.0.0.1→${vip}»" ,
      "boot-file-name" : "http://«mn1→${vip}»/a" , "relay" : { "ip-addresses" : [ "10.0.0.2" ] } ,
      "option-data" : [ «→{ "name" : "dhcp-server-identifier" , "data" : "${vip}" } ,»
        { "data" : "«10.0.0.1, 10.0.0.2→${vip}»" , "code" : 7 } , { "name" : "root-path" , "data" : "«mn1→${vip}»:/a" } ] ,
      "reservations" : [ { "hw-address" : "02:00:00:00:00:02" , "ip-address" : "10.0.0.2" , "hostname" : "mn2" } ] } ] } }`,
  named: `key k { algorithm hmac-sha256 ; secret "ab//" ; } ;
    options { listen-on { ! 10.0.0.2 ; any ; } ; listen-on port 53 { «10.0.0.1 ; 10.0.0.2→${vip}» ; } ;
      notify-source «10.0.0.1→${vip}» ; query-source address «10.0.0.1→${vip}» ; allow-transfer { 10.0.0.2 ; } ; } ;
    server 10.0.0.0/8 { keys k ; } ; «→server 10.0.0.0/24 { transfer-source ${vip} ; keys k ; } ;»`,
};
export type Sampled = keyof typeof samples;
export const servers = Object.keys(samples) as Sampled[];

export function tokensOfSample(server: Sampled, when: 'before' | 'after'): string[] {
  return samples[server].replace(/«(.*?)→(.*?)»/g, when === 'before' ? '$1' : '$2').match(/"[^"]*"|\S+/g) ?? [];
}

/** A text after the rewrites by the set-up and by the server's start. */
export function rewritten(server: Sampled, original: string): string {
  if (server === 'named') {
    const text = replaceHostsInText(original, hosts, (files) => namedSettings(files, hosts, (ip) => hosts.get(ip)));
    const routes = [{ ip: '10.0.0.0', prefix: 24, via: '10.0.0.1' }];
    return correctedDns(new Map([['', text]]), virtual, routes).get('') ?? text;
  }
  const text = readdressConfig(original, { servers: hosts, listeners: new Map() }, 'dhcpd');
  return correctedDhcp(server === 'dhcpd' ? 'isc' : 'kea', new Map([['', text]]), virtual, []).files.get('') ?? text;
}

export const remark = 'was: next-server 10.0.0.1; } include "a"; 19" caf\xe9 {';

/** The sample with any layout, comments and letter case that its server allows. */
export function spellings(server: Sampled): fc.Arbitrary<string> {
  const comments = [`#${remark}\n`, ...(server === 'dhcpd' ? [] : [` //${remark}\r\n`, ` /*${remark}\n*/`])];
  const pieces = tokensOfSample(server, 'before').flatMap((token, at, all) => {
    const mayTouch = [token, all[at + 1]].some((one = '') => ';{}[],:'.includes(one));
    const cases = token.startsWith('"') ? [token] : [token, token.toUpperCase()];
    return [fc.constantFrom(...cases), fc.constantFrom(' ', '\t', '\n\n  ', '\r\n', mayTouch ? '' : ' ', ...comments)];
  });
  return fc.tuple(...pieces).map((texts) => texts.join(''));
}
