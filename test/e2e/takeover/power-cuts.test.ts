// A likeness of k3s with embedded etcd and an agent, whose machines lose power during each phase.
import t from 'tap'
import type { TakeoverPhase } from '../../../src/machines/takeover/journal.ts'
import { quote } from '../../../src/base/index.ts'
import type { ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { MAIN } from '../../harness/processes.ts'
import { retryStep } from './old/cluster.ts'
import { startK3s } from './old/k3s.ts'
import { problemsIn, PROGRAMS, Shop, takeover, WAITS_FOR_SERVER, type Outcome } from './shop.ts'

const JOURNAL = '/var/lib/keelson/takeover/journal.json'
const KEELSON = quote(process.execPath, MAIN)
const UNFINISHED = /The takeover of this machine has not finished[^]*exit 1$/

/** Cuts the power as soon as the command has reached a phase, and a test of the files is true. */
async function cutDuring(
  host: ChaosHost,
  args: string[],
  phase: TakeoverPhase,
  test = ':',
): Promise<void> {
  const running = takeover(host, [...args, '--yes'])
  const reached = `until grep -qs '"phase": "${phase}"' ${JOURNAL} && ${test}; do sleep 0.02; done`
  const ended = running.then(() => Promise.reject(new Error(`it has ended before ${phase}`)))
  await Promise.race([host.shell(reached), ended])
  await host.cutPower()
  await Promise.allSettled([ended])
  await host.machine.start()
}

void t.test(
  'a takeover and its rollback can be resumed after power cuts',
  await needsNodes(...PROGRAMS),
  async (t) => {
    const cluster = await startK3s('etcd', ['server', 'agent'])
    t.teardown(cluster.stop)
    const shop = await Shop.install(cluster)
    const [server, agent] = cluster.hosts as [ChaosHost, ChaosHost]
    const expectOk = (outcome: Outcome) => t.ok(outcome.ok, problemsIn(outcome).join('\n'))
    const expectWhole = async (what: string): Promise<void> => {
      const lost = await shop.lostRows().catch(async (error: unknown) => {
        t.comment(
          await server.shell(`${KEELSON} kubectl get pods -A -o wide; ${KEELSON} why -A || :`),
        )
        throw error
      })
      t.strictSame(lost, [], what)
      await shop.untilGreets('first')
      await retryStep('a row is added', () => shop.addRow())
    }
    await shop.addRow()
    for (const host of cluster.hosts) await host.shell('sync')

    await cutDuring(server, [], 'stopping', '[ ! -e /run/k3s.wanted ]')
    t.match(await server.shell(`${KEELSON} status || echo exit $?`), UNFINISHED)
    expectOk(await takeover(server, ['back', '--yes']))
    await expectWhole('the way back undoes a takeover that was cut while k3s stopped')

    await shop.admin('kubectl create configmap last-write')
    const waiting = takeover(agent, ['--yes']).catch(() => undefined)
    await retryStep('the agent waits', () => agent.shell(WAITS_FOR_SERVER))
    await agent.cutPower()
    await waiting
    await cutDuring(server, [], 'stopping')
    await cutDuring(server, [], 'starting', '[ -d /var/lib/keelson/machine/store ]')
    const rest = takeover(server, [])
    await retryStep('Keelson serves', () => shop.admin('kubectl get --raw=/version | grep keelson'))
    // Without a server of k3s, the agent has no containerd after this boot.
    await agent.machine.start()
    await cutDuring(agent, [], 'starting', '[ -d /var/lib/keelson/plugins ]')
    expectOk(await takeover(agent, []))
    expectOk(await rest)
    await t.resolves(shop.admin('kubectl get configmap last-write'))
    await expectWhole('the same command finishes it')

    await cutDuring(server, ['back'], 'clearing', '[ ! -e /var/lib/keelson/machine/store ]')
    await t.rejects(takeover(server, []), /the way back has not finished/)
    await cutDuring(agent, ['back'], 'clearing')
    const back = cluster.hosts.map((host) => takeover(host, ['back', '--yes']))
    for (const outcome of await Promise.all(back)) expectOk(outcome)
    await expectWhole('the same command finishes the way back')

    for (const outcome of await shop.moveOver()) expectOk(outcome)
    for (const host of cluster.hosts) await cluster.uninstall(host)
    await expectWhole("the pods get the network back that k3s's uninstall script has removed")
    t.notMatch(await server.shell(`${KEELSON} why -A || :`), /exits with code/, 'nothing is blamed')
    t.match(JSON.stringify(await takeover(server, ['check'])), /k3s has been uninstalled/)
    for (const host of cluster.hosts) {
      await host.shell('sync')
      await host.cutPower()
      await host.machine.start()
    }
    await expectWhole('the script deletes nothing that Keelson needs')

    await agent.keelson(['reset', '--yes'])
    const traces =
      '/etc/keelson /var/lib/keelson/takeover /var/lib/kubelet* /etc/systemd/system/k3s*'
    t.equal(await agent.shell(`ls -d ${traces} 2>/dev/null || :`), '', 'k3s can be installed again')
  },
)
