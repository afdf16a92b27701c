import { test } from 'tap'
import { judgeAgent } from '../../../src/machines/status/agent.ts'
import { judgeDisk } from '../../../src/machines/doctor/host-checks/disk.ts'
import {
  judgeFirewall,
  judgeSavedRules,
} from '../../../src/machines/doctor/host-checks/firewall.ts'
import { judgeCertificates } from '../../../src/store/health/certificates.ts'
import { judgeReach } from '../../../src/machines/status/joined.ts'
import { judgeNamespaces } from '../../../src/machines/doctor/host-checks/namespaces.ts'
import { judgePrograms, judgeRestic } from '../../../src/machines/doctor/host-checks/programs.ts'
import { judgeRuntime } from '../../../src/machines/doctor/host-checks/runtime.ts'
import {
  judgeCgroups,
  judgeClock,
  judgeKernel,
  judgeResolver,
} from '../../../src/machines/doctor/host-checks/system.ts'
import type { HealthFinding } from '../../../src/base/health/finding.ts'

const GIB = 2 ** 30
const DAY_MS = 86_400_000
const NEEDS = { podCidr: '10.244.0.0/16', ports: [{ number: 6443, protocol: 'tcp' as const }] }

const levels = (findings: readonly HealthFinding[]): string =>
  findings.map(({ level }) => level).join()
const remedies = (findings: readonly HealthFinding[]) =>
  findings.flatMap(({ remedy }) => remedy ?? [])

void test('doctor suggests installing only the packages that are missing', async (t) => {
  const besideDocker = { required: ['the CNI plugins'], optional: ['conntrack'] } as const
  t.strictSame(remedies(judgePrograms({ ...besideDocker, manager: 'apt' })), [
    'run sudo apt-get install containernetworking-plugins conntrack',
  ])
  const tools = judgePrograms({
    required: ['unshare', 'setpriv', 'ip'],
    optional: [],
    manager: 'dnf',
  })
  t.strictSame(remedies(tools), ['run sudo dnf install util-linux iproute'])
  t.equal(
    levels(judgePrograms({ required: [], optional: ['iptables'], manager: 'apt' })),
    'warning',
  )
})

void test('doctor explains why the host refuses to create a user namespace', async (t) => {
  const apparmor = { 'kernel.apparmor_restrict_unprivileged_userns': '1' }
  const judge = (sysctls: Record<string, string>, more = {}) =>
    judgeNamespaces({ error: 'EPERM', isRoot: false, executable: '/opt/node', sysctls, ...more })
  t.match(judge(apparmor), {
    level: 'failure',
    message: 'because AppArmor allows them only to programs with a profile',
    remedy: /profile keelson "\/opt\/node" flags=\(unconfined\) \{ userns, \}.* apparmor_parser -r/,
  })
  t.match(judge({ ...apparmor, 'user.max_user_namespaces': '0' }).remedy, 'sysctl -w user.max_')
  t.match(judge(apparmor, { isRoot: true }).remedy, /make that container privileged$/)
  t.equal(judge(apparmor, { error: undefined }).level, 'ok', 'a profile is in place')
})

void test("doctor suggests ufw and firewalld commands in each tool's own syntax", async (t) => {
  const ufw = `-P INPUT DROP
-P FORWARD DROP
-A INPUT -j ufw-before-input
-A FORWARD -j ufw-before-forward
-A ufw-before-input -i lo -j ACCEPT
`
  t.strictSame(remedies(judgeFirewall({ iptables: ufw, tables: {} }, NEEDS)), [
    'run sudo ufw allow from 10.244.0.0/16',
    'run sudo ufw allow 6443/tcp',
    'run sudo ufw route allow from 10.244.0.0/16 && sudo ufw route allow to 10.244.0.0/16',
  ])
  const opened = `${ufw}-A ufw-user-forward -s 10.244.0.0/16 -j ACCEPT
-A ufw-user-input -s 10.244.0.0/16 -j ACCEPT
-A ufw-user-input -p tcp -m tcp --dport 6443 -j ACCEPT
`
  t.equal(levels(judgeFirewall({ iptables: opened, tables: {} }, NEEDS)), 'ok')

  const firewalld = (rules: string) =>
    judgeFirewall({ iptables: '', tables: { 'inet firewalld': rules } }, NEEDS)
  t.match(remedies(firewalld('tcp dport 22 accept')), [
    '--zone=trusted --add-source=10.244.0.0/16 && sudo firewall-cmd --reload',
    '--add-port=6443/tcp',
    /--new-policy=keelson-pods .* destination address=10.244.0.0\/16 accept/,
  ])
  const trusted = 'ip saddr 10.244.0.0/16 goto filter_IN_trusted\ntcp dport 6443 accept'
  t.match(firewalld(trusted), { length: 1, 0: { message: 'neither webhooks nor node ports' } })
  t.equal(levels(firewalld(`${trusted}\n\tip daddr 10.244.0.0/16 accept`)), 'ok')
})

void test('doctor fails if containerd cannot find the CNI plugins that the agent needs', async (t) => {
  const network = { confDir: '/etc/cni/net.d', pluginDir: '/usr/lib/cni' }
  const up = { state: 'up', version: 'containerd 1.7', confDir: '/etc/cni/net.d/' } as const
  const ubuntu = { ...up, binDirs: ['/opt/cni/bin'], findsPlugins: false }
  t.match(judgeRuntime('/s', ubuntu, network), [
    { level: 'failure', remedy: 'bin_dir to /usr/lib/cni' },
  ])
  t.equal(levels(judgeRuntime('/s', ubuntu, undefined)), 'ok', 'an add-on brings its own plugins')
  t.equal(levels(judgeRuntime('/s', { ...ubuntu, findsPlugins: true }, network)), 'ok')
})

void test('doctor warns of a slow disk or unsynced clock, and fails without the memory cgroup', async (t) => {
  const disk = { dir: '/d', freeBytes: 50 * GIB, totalBytes: 100 * GIB, sync: { ms: 2 } }
  t.equal(levels(judgeDisk(disk, 0.15)), 'ok')
  t.match(judgeDisk({ ...disk, freeBytes: 10 * GIB, sync: { ms: 40 } }, 0.15), [
    { level: 'warning', message: '10.0 GiB free (10 %)' },
    { level: 'warning', message: 'an fsync takes 40.0 ms' },
  ])
  t.equal(judgeKernel({ release: '6.1', hasBridgeFilter: false }).level, 'warning')
  const clocks = [
    { isSynchronized: true, hasService: true },
    undefined,
    { isSynchronized: false, hasService: true },
    { isSynchronized: false, hasService: false },
  ].map(judgeClock)
  t.equal(levels(clocks), 'ok,ok,warning,warning')
  t.match(clocks.slice(2), [{ remedy: 'set-ntp' }, { remedy: 'install a time service' }])
  t.equal(judgeResolver('/r', 'search lan').level, 'warning')
  t.equal(judgeResolver('/r', 'nameserver 127.0.0.53').level, 'ok')
  t.match(judgeCgroups({ version: 2, controllers: ['cpu', 'pids'] }), {
    level: 'failure',
    remedy: 'cgroup_enable=memory',
  })
})

void test('doctor reports a certificate whose renewal is overdue', async (t) => {
  const fact = { file: 'node.pem', remedy: 'renew it', from: 0, until: 365 * DAY_MS }
  const on = (day: number) => judgeCertificates([fact], day * DAY_MS)
  t.equal(levels([-1, 330, 355, 366].flatMap(on)), 'failure,ok,warning,failure')
  t.equal(on(355)[0]?.message, 'The certificate node.pem expires in 10 days.')
})

void test("a node's connectivity check fails only if no API server is reachable", async (t) => {
  const server = { what: 'API server', host: '10.0.0.1', port: 6443 } as const
  const silent = { ...server, outcome: 'silent' } as const
  t.equal(levels(judgeReach([silent, { ...server, outcome: 'open' }])), 'warning')
  t.equal(levels(judgeReach([silent, { ...server, what: 'agent', outcome: 'open' }])), 'failure')
})

void test("the agent's health check fails if the node is not Ready or an nft update failed", async (t) => {
  const judge = (...conditions: object[]) => {
    const node = { metadata: { name: 'one' }, status: { conditions } } as never
    return judgeAgent({ name: 'one', failures: [], node })
  }
  const ready = { type: 'Ready', status: 'True' }
  t.equal(levels(judge(ready)), 'ok')
  t.match(judge({ ...ready, status: 'False', message: 'no network' }), [
    { level: 'failure', message: 'The node one is not ready: no network' },
  ])
  t.match(judge(ready, { type: 'DiskPressure', status: 'True' }), [{ code: 'DiskPressure' }, {}])
  const failures = ['cannot update the rules: nft failed: no\nadd rule\n^^^']
  t.match(judgeAgent({ name: 'one', failures, node: { error: 'no API server answers' } }), [
    { level: 'failure', message: /^The agent cannot update the rules: nft failed: no$/ },
    { level: 'warning', message: 'cannot tell whether the node one is Ready' },
  ])
})

void test("doctor warns if saved firewall rules contain the agent's nftables tables", async (t) => {
  const own = 'table inet filter {\n  # keelson-pods\n}\n'
  t.same(judgeSavedRules('rules', own), [])
  t.equal(levels(judgeSavedRules('rules', `${own}table ip keelson-owned-1 {\n}`)), 'warning')
})

void test('doctor warns about a restic older than 0.14', async (t) => {
  t.equal(levels(judgeRestic('restic 0.12.1 compiled with go1.18.1 on linux/amd64')), 'warning')
  for (const text of ['restic 0.14.0', 'restic 1.0.0', '']) t.same(judgeRestic(text), [])
})
