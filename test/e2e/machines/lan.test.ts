import { once } from 'node:events'
import { appendFileSync, existsSync, readFileSync, statSync } from 'node:fs'
import { createServer, connect, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test, type Test } from 'tap'
import { findProgram } from '../../../src/os/index.ts'
import { GATEWAY_IP } from '../../../src/local/up/lan/addresses.ts'
import { NamespaceLan } from '../../../src/local/up/lan/namespace-lan.ts'
import { removeLanDir } from '../../../src/local/up/lan/leftovers.ts'
import { LOG_BYTES_MAX } from '../../../src/local/up/lan/log-rotation.ts'
import { findObstacle } from '../../../src/local/up/lan/requirements.ts'
import { openSocketPath } from '../../../src/rpc/index.ts'
import { runningCommandOf, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'

const skip = (await findObstacle()) ?? (findProgram('busybox') ? false : 'busybox is not installed')
const GREETER = ['busybox', 'nc', '-ll', '-p', '80', '-e', 'hostname']

async function startLan(t: Test): Promise<{ lan: NamespaceLan; dir: string }> {
  const dir = join(temporaryDir(t), `it's a ${'long '.repeat(20)}path`)
  const lan = await NamespaceLan.start({ dir, isOffline: true })
  t.teardown(() => lan.stop().then(() => removeLanDir(dir)))
  return { lan, dir }
}

async function greeting(lan: NamespaceLan, ip: string): Promise<string> {
  let answer = ''
  await until(`${ip} answers`, async () => {
    answer = await lan.connect(ip, 80).then(text, () => '')
    return answer !== ''
  })
  return answer.trim()
}

async function askEgress(lan: NamespaceLan, target: string): Promise<string> {
  const place = openSocketPath(lan.egressSocket)
  const socket = connect(place.path)
  socket.write(`CONNECT ${target} HTTP/1.1\r\nHost: ${target}\r\n\r\n`)
  return text(socket).finally(() => place.close())
}

test(
  'machines on the local virtual LAN reach each other, and the host reaches them',
  { skip },
  async (t) => {
    const { lan } = await startLan(t)
    const [one, two] = await Promise.all([
      lan.addMachine({ name: 'one', index: 1, services: { greeter: GREETER } }),
      lan.addMachine({ name: 'two', index: 2, services: { greeter: GREETER } }),
    ])
    const fromOne = (ip: string, port = 80): Promise<string> =>
      one.run(['busybox', 'nc', '-w', '1', ip, `${port}`])
    t.equal(await greeting(lan, two.ip), 'two')
    t.equal(await fromOne(two.ip), 'two\n')
    t.equal(await askEgress(lan, `${two.ip}:80`), 'HTTP/1.1 200 OK\r\n\r\ntwo\n')
    t.match(await askEgress(lan, `${two.ip}:81`), /^HTTP\/1.1 502 .*ECONNREFUSED/s)
    t.match(await askEgress(lan, 'two:80'), /^HTTP\/1.1 400 /)

    const server = createServer((socket) => socket.end('host'))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.teardown(() => server.close())
    const { port } = server.address() as AddressInfo
    await t.rejects(fromOne(GATEWAY_IP, port), 'the host is out of reach without a relay')
    await lan.relayIn(443, port)
    const listener = `busybox nc ${GATEWAY_IP} 443 -e sh -c 'cat >/run/answer'; cat /run/answer`
    t.equal(await one.run(['sh', '-c', listener]), 'host')

    await two.isolate()
    await t.rejects(fromOne(two.ip))
    await two.heal()
    t.equal(await fromOne(two.ip), 'two\n')
  },
)

test(
  'a local machine restarts killed services, keeps /var/lib and cleans up on stop',
  { skip },
  async (t) => {
    const { lan, dir } = await startLan(t)
    const failures: string[] = []
    const machine = await lan.addMachine({
      name: 'one',
      index: 1,
      services: { greeter: GREETER, broken: ['sh', '-c', 'echo no such flag >&2; exit 3'] },
      prepare: 'echo boot >>/var/lib/boots; echo boot >>/run/boots',
      onFailure: (cause) => failures.push(cause),
    })
    await greeting(lan, machine.ip)
    t.match(await machine.run(['ctr', 'plugins', 'ls']), /cri\s+\S+\s+ok/)
    t.match(await machine.run(['cat', '/proc/mounts']), /\/proc\/sys\/vm proc ro/)
    await machine.kill('greeter')
    await until('the kill is reported', () =>
      failures.some((each) => each.startsWith('greeter was')),
    )
    t.equal(await greeting(lan, machine.ip), 'one')
    t.match(failures.join('\n'), 'broken exited with status 3: no such flag')
    await t.rejects(machine.kill('nothing'), /has no service nothing/)

    const log = join(machine.dir, 'broken.log')
    appendFileSync(log, Buffer.alloc(LOG_BYTES_MAX, '\n'))
    await until('the log is rotated', () => statSync(log).size < LOG_BYTES_MAX)
    t.ok(statSync(`${log}.1`).size > LOG_BYTES_MAX, 'the old lines are kept')

    await machine.restart()
    t.equal(await greeting(lan, machine.ip), 'one')
    t.equal(await machine.run(['cat', '/var/lib/boots']), 'boot\nboot\n')
    t.equal(await machine.run(['cat', '/run/boots']), 'boot\n')

    await machine.pause()
    const pids = await machine.pids()
    const containerd = pids.find((pid) => runningCommandOf(pid).startsWith('containerd '))
    const isStopped = (): boolean =>
      readFileSync(`/proc/${containerd}/stat`, 'utf8').includes(') T ')
    await until('containerd is suspended', isStopped)
    await machine.resume()
    t.notOk(isStopped())
    const cgroups = readFileSync(join(dir, 'cgroups'), 'utf8').split('\n')
    await lan.stop()
    t.strictSame(pids.map(runningCommandOf).filter(Boolean), [])
    t.strictSame(cgroups.filter(existsSync), [])
  },
)
