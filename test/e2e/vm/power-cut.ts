// What `machines.ts` runs inside the virtual machine. It polls little, since emulation is slow.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Event } from '../../../src/kube/api/generated/core.ts'
import { httpGet } from '../../../src/verify/chaos/machines/http-get.ts'
import { JOURNAL } from '../../../src/verify/chaos/machines/images.ts'
import { ChaosMachineCluster } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { SHOP } from '../../../src/verify/chaos/machines/workloads.ts'
import { Shop } from '../machines/shop.ts'
import { eventually } from '../../harness/until.ts'
import { ORDINAL, Store, whilePaused } from '../machines/volumes/store.ts'

const CALL_MS = 10_000
const CALLS = 6

const tell = (text: string): void => console.log(`${Math.round(process.uptime())} s: ${text}`)
const site = await ChaosMachineCluster.open()
try {
  const shop = await Shop.start(site, tell, CALL_MS)
  const store = new Store(site, shop.client, 'db')
  const get = (ip: string, port: number) => httpGet(site.lan.connect(ip, port), '/', CALL_MS)

  tell('a volume moves')
  await store.create('replicated', '32Mi', ORDINAL)
  await store.inVolume('echo rows >file')
  const first = await store.host()
  const to = await store.standby()
  await store.keelson('volume', 'move', 'db/data-db-0', `--to=${to.name}`)
  assert.equal((await store.host(first)).name, to.name)
  await store.standby()

  tell('the agent of the volume hangs')
  await whilePaused([to], 'agent', () => store.host(to))
  assert.doesNotMatch(readFileSync(join(site.sharedDir, JOURNAL), 'utf8'), /twin/)
  assert.equal(await store.inVolume('cat file'), 'rows')
  await shop.steady()

  tell('the holder of the Ingress loses power')
  const dead = await shop.holderOf(SHOP.ingress)
  await dead.cutPower()
  for (const host of site.hosts.filter(({ isOn }) => isOn)) {
    await eventually('it steers', () => host.shell('nft list ruleset | grep "80 : goto refuse"'))
    for (let call = 0; call < CALLS; call++) await get(host.machine.ip, SHOP.nodePort)
  }
  for (const address of [SHOP.ingress, SHOP.balancer]) {
    await eventually(`${address} answers`, () => get(address, 80))
    for (let call = 0; call < CALLS; call++) await get(address, 80)
  }
  tell('traffic is back')
} catch (error) {
  // The machines' logs go with the site, and another run takes an hour.
  const { items } = await (await site.api()).list(Event, { fieldSelector: 'type=Warning' })
  for (const { involvedObject, message } of items) tell(`${involvedObject.name}: ${message}`)
  throw error
} finally {
  await site.close()
}
