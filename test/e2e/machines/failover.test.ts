// What clients see while one of three machines fails or is maintained. `--failover` has the times.
import { text } from 'node:stream/consumers'
import { test } from 'tap'
import { Event, Node } from '../../../src/kube/api/generated/core.ts'
import { EndpointSlice } from '../../../src/kube/api/generated/discovery.ts'
import type { ChaosHost } from '../../../src/verify/chaos/machines/chaos-host.ts'
import { httpGet } from '../../../src/verify/chaos/machines/http-get.ts'
import {
  ChaosMachineCluster,
  siteObstacle,
} from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { NAMESPACE, SHOP } from '../../../src/verify/chaos/machines/workloads.ts'
import { failures, Shop } from './shop.ts'
import { volumeScenarios } from './volumes/scenarios.ts'
import { eventually } from '../../harness/until.ts'

const CALL_MS = 6000

const skip = (await siteObstacle(true, true)) ?? false

void test(
  'three machines keep serving traffic while one fails or is maintained',
  { skip, timeout: 800_000 },
  async (t) => {
    const site = await ChaosMachineCluster.open()
    t.teardown(() => site.close())
    const shop = await Shop.start(site, (line) => t.comment(line), CALL_MS)
    const { client } = shop
    const hasEvent = (pattern: RegExp) =>
      eventually(`an Event matches ${pattern}`, async () =>
        (await client.list(Event)).items.some(({ involvedObject, reason, message }) =>
          pattern.test(`${involvedObject.name} ${reason} ${message}`),
        ),
      )
    const hasLeft = (address: string, host: ChaosHost) =>
      eventually(`${address} moves`, async () =>
        (await site.holdersOf(address)).some((one) => one !== host),
      )

    await t.test('restarting the keelson service fails no request or DNS lookup', async (t) => {
      const host = await shop.holderOf(SHOP.balancer)
      const hasStandIn = async () =>
        (await host.processes()).some(({ line }) => line.endsWith(' __dns'))
      const calls = await shop.during(async () => {
        await host.shell('systemctl stop keelson')
        t.ok(await hasStandIn())
        await eventually(
          'the peers miss the agent',
          async () => shop.logged(/unattended/).length > 1,
        )
        await host.shell('systemctl start keelson')
        await eventually('the stand-in ends', async () => !(await hasStandIn()))
      })
      t.strictSame(failures(calls), [])
      t.strictSame(shop.logged(/a peer is silent/), [])
    })

    await t.test(
      'a cordon moves a load balancer address to another node and keeps open connections',
      async (t) => {
        const host = await shop.holderOf(SHOP.balancer)
        const open = await site.lan.connect(SHOP.balancer, 80)
        const calls = await shop.during(async () => {
          await client.patch(Node, { name: host.name }, { spec: { unschedulable: true } })
          await hasLeft(SHOP.balancer, host)
          await shop.steady()
          open.write('GET / HTTP/1.0\r\n\r\n')
          t.match(await text(open), /served/)
          await shop.drain(host)
          await shop.steady()
        })
        t.strictSame(failures(calls), [], 'nor does the drain fail a request')
      },
    )

    await t.test(
      'traffic avoids a dead machine before its endpoints are marked not ready',
      async (t) => {
        const host = await shop.holderOf(SHOP.ingress)
        const others = site.hosts.filter((one) => one !== host)
        await host.cutPower()
        for (const address of [SHOP.ingress, SHOP.balancer]) await hasLeft(address, host)
        for (const other of others) {
          const steers = async () => /80 : goto refuse/.test(await other.shell('nft list ruleset'))
          await eventually(`${other.name} avoids it`, steers)
        }
        const calls = await shop.during(async () => {
          const list = () => client.list(EndpointSlice, { namespace: NAMESPACE })
          await eventually('the API answers', () => list().then(Boolean))
          const { items } = await list()
          await eventually('clients have called', async () => shop.callers.calls.length > 80)
          t.equal(items[0]?.endpoints?.filter(({ conditions }) => conditions.ready).length, 3)
          await host.machine.start()
          await hasEvent(new RegExp(`^${host.name} NodeAnswers`))
          await shop.steady()
        })
        t.strictSame(failures(calls, host), [], 'nor does its return fail a request')
        await hasEvent(new RegExp(`^${host.name} NodeSilent`))
        await hasEvent(new RegExp(`AddressMoved .* because ${host.name} does not answer`))
      },
    )

    await t.test(
      'after a partition heals, only one node holds a load balancer address',
      async (t) => {
        const host = await shop.holderOf(SHOP.balancer)
        await host.machine.isolate()
        await hasLeft(SHOP.balancer, host)
        const answers = () => httpGet(site.lan.connect(SHOP.balancer, 80), '/', 500).then(Boolean)
        await eventually('the stand-in answers', answers)
        const open = await site.lan.connect(SHOP.balancer, 80)
        await host.machine.heal()
        await eventually('it is back', async () => (await shop.holderOf(SHOP.balancer)) === host)
        await shop.steady()
        open.write('GET / HTTP/1.0\r\n\r\n')
        t.match(await text(open), /served/, "the stand-in's connections go on")
      },
    )

    await t.test(
      'volumes keep their data through deletion, drain, failover and machine removal',
      { timeout: 600_000 },
      (t) => volumeScenarios(t, site, client),
    )

    if (!t.passing()) for (const line of shop.logged(/a peer is|an address|DNS/)) t.comment(line)
  },
)
