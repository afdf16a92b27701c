import { execFileSync, spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import type { Test } from 'tap'
import { findProgram } from '../../../src/os/index.ts'
import { isRoot } from '../../../src/os/isolation/namespaces.ts'
import { findObstacle } from '../../../src/local/up/lan/requirements.ts'
import { runningCommands, startProgram } from '../../harness/processes.ts'

/** The address of the only server that the stand-in host has a route to. */
export const OUTSIDE_IP = '192.0.2.2'
const INSIDE = 'KEELSON_TEST_STAND_IN_HOST'
const RESOLVER_IP = '127.0.0.53'

/** A host like Ubuntu's: /etc/resolv.conf is a link into /run, and names a loopback address. */
const SET_UP = `ip link set lo up
mount -t tmpfs tmpfs /run
mkdir /run/etc /run/work /run/resolve
mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work overlay /etc
echo nameserver ${RESOLVER_IP} >/run/resolve/stub.conf
ln -sf /run/resolve/stub.conf /etc/resolv.conf
"$@"
exit`

/**
 * Runs the calling test file again in network, mount and PID namespaces of its own, with a private
 * /etc and no route out, and then exits. Returns in that second run, or with a reason to skip.
 */
export async function moveToStandInHost(): Promise<string | false> {
  if (process.env[INSIDE] !== undefined) return false
  const missing = ['busybox', 'gcc', 'slirp4netns', 'newuidmap'].filter(
    (each) => !findProgram(each),
  )
  if (!isRoot()) return 'a stand-in host needs root'
  if (missing.length > 0) return `not installed: ${missing.join(', ')}`
  const obstacle = await findObstacle()
  if (obstacle !== undefined) return obstacle
  const namespaces = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc']
  const again = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const { status } = spawnSync('unshare', [...namespaces, 'sh', '-ec', SET_UP, 'sh', ...again], {
    stdio: 'inherit',
    env: { ...process.env, [INSIDE]: 'true' },
  })
  return process.exit(status ?? 1)
}

/** Starts a server at port 80 of {@link OUTSIDE_IP}, and a resolver that gives it every name. */
export async function startOutside(t: Test): Promise<void> {
  const serve = `ip link add eth0 type veth peer name uplink netns 1
ip address add ${OUTSIDE_IP}/24 dev eth0; ip link set eth0 up; echo linked
exec busybox nc -ll -p 80 -e echo outside`
  await startProgram(t, 'unshare', ['--net', 'sh', '-ec', serve]).says('linked')
  shell('ip link set uplink addrgenmode none up; ip address add 192.0.2.1/24 dev uplink')
  // The kernel would delete it too, but later, while the next test looks at the links.
  t.teardown(() => void shell('ip link delete uplink'))
  const resolver = createSocket('udp4', (query, { address, port }) => {
    resolver.send(answerOf(query), port, address)
  })
  await once(resolver.bind(53, RESOLVER_IP), 'listening')
  t.teardown(() => void resolver.close())
}

/** What a guest must leave as it found it. Only cgroups that `up` created are listed. */
export function hostState(upPid: number): Readonly<Record<string, unknown>> {
  return {
    processes: runningCommands().filter(Boolean).toSorted(),
    mounts: readFileSync('/proc/self/mountinfo', 'utf8'),
    ...networkState(),
    cgroups: shell(`find /sys/fs/cgroup -name 'keelson-${upPid}-*' -prune -print 2>/dev/null || :`),
    files: readdirSync('/run', { recursive: true }),
  }
}

/** The host's links, routes, rules and forwarding. */
export function networkState(): Readonly<Record<string, string>> {
  return {
    links: shell('ls /proc/sys/net/ipv4/conf'),
    routes: shell('ip route'),
    rules: shell('nft list ruleset'),
    forwarding: readFileSync('/proc/sys/net/ipv4/ip_forward', 'utf8'),
  }
}

/** Runs shell text on the stand-in host. */
export function shell(text: string): string {
  return execFileSync('sh', ['-ec', text], { encoding: 'utf8' })
}

function answerOf(query: Buffer): Buffer {
  const question = query.subarray(12, query.indexOf(0, 12) + 5)
  const asksForIpv4 = question.readUInt16BE(question.length - 4) === 1
  const counts = [0, 1, 0, Number(asksForIpv4), 0, 0, 0, 0]
  const record = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 5, 0, 4, ...OUTSIDE_IP.split('.').map(Number)]
  const head = Buffer.from([...query.subarray(0, 2), 0x81, 0x80, ...counts])
  return Buffer.concat([head, question, Buffer.from(asksForIpv4 ? record : [])])
}
