#!/usr/bin/python3 -S
"""Stands in for nft in a guest, whose kernel has no nftables for IPv4.

It translates the tables that hold clients back, and the one that redirects ssh, into iptables chains, and fails on a rule that it does not understand.
"""
import os, re, subprocess, sys, time

if sys.argv[1:] == ['list', 'table', 'inet', 'xcatha_ssh']:
    listed = subprocess.run(['iptables-legacy', '--wait', '-t', 'mangle', '-S'], stdout=subprocess.PIPE, text=True, check=True)
    sys.exit(print(listed.stdout.lower()))
if sys.argv[1:] == ['--file', '-']:
    rule = r'add rule inet xcatha_ssh prerouting ip daddr (\S+) tcp dport (\d+) fib daddr type local tproxy ip to (\S+):(\d+)'
    target = '-A PREROUTING -d {} -p tcp --dport {} -m addrtype --dst-type LOCAL -j TPROXY --on-ip {} --on-port {}'
    rules = [target.format(*re.fullmatch(rule, line).groups()) for line in re.findall(r'add rule .*', sys.stdin.read())]
    sys.exit(subprocess.run(['iptables-legacy-restore', '--wait'], input='\n'.join(['*mangle', *rules, 'COMMIT\n']), text=True).returncode)

script = sys.argv[1]
table = re.match(r'add table (?:ip|inet) (\w+)\ndelete table ', script)
if not table:
    os.execv('/usr/sbin/nft', sys.argv)
chain = table[1]
sets = dict(re.findall(r'set (\w+) \{.*?elements = \{ (.*?) \}', script))


def members(name):
    """The elements of a set, and a match that ends with their timeout."""
    elements = ','.join(element.split()[0] for element in sets[name].split(', '))
    timeout = re.search(r'timeout (\d+)s', sets[name])
    if not timeout:
        return elements
    return f'{elements} -m time --datestop {time.strftime("%FT%T", time.gmtime(time.time() + int(timeout[1])))}'


def flags(text):
    return text.upper().replace(' | ', ',')


PHRASES = {
    r'([io])ifname != "lo"': lambda m: f'! -{m[1]} lo',
    r'ip daddr ([\d.]+)': lambda m: f'-d {m[1]}',
    r'ip saddr @(\w+)': lambda m: f'-s {members(m[1])}',
    r'tcp flags & \((.*?)\) == (\w+(?: \| \w+)*)': lambda m: f'-m tcp --tcp-flags {flags(m[1])} {flags(m[2])}',
    r'(?:tcp|udp) dport @(\w+)': lambda m: f'-m multiport --dports {members(m[1])}',
    r'tcp sport < (\d+)': lambda m: f'-m multiport --sports 0:{int(m[1]) - 1}',
    r'tcp sequence 0': lambda m: '-m u32 --u32 0>>22&0x3C@4=0',
    r'icmp type destination-unreachable icmp code port-unreachable': lambda m: '-m icmp --icmp-type port-unreachable',
    r'drop': lambda m: '-j DROP',
}


def translated(rule):
    words = [f'-A {chain} -p', re.search(r'\b(tcp|udp|icmp)\b', rule)[1]]
    while rule := rule.strip():
        match, translate = next((match, how) for phrase, how in PHRASES.items() if (match := re.match(phrase, rule)))
        words.append(translate(match))
        rule = rule[match.end():]
    return ' '.join(words)


# Naming a chain empties it. The jump to it stays.
lines = ['*filter', f':{chain} - [0:0]', *map(translated, re.findall(r'^.* drop$', script, re.M))]
hook = re.search(r'hook (\w+)', script)
if hook and not os.path.exists(f'/run/{chain}.hooked'):
    open(f'/run/{chain}.hooked', 'w').close()
    lines.append(f'-A {hook[1].upper()} -j {chain}')
sys.exit(subprocess.run(['iptables-legacy-restore', '--wait', '--noflush'], input='\n'.join([*lines, 'COMMIT\n']), text=True).returncode)
