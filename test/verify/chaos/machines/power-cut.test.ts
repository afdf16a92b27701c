// What longer runs of chaos have found, reduced to one fault.
import t from 'tap'
import { Event, Pod } from '../../../../src/kube/api/generated/core.ts'
import { IMAGES } from '../../../../src/verify/chaos/machines/images.ts'
import { Site, siteObstacle } from '../../../../src/verify/chaos/machines/site.ts'
import { until } from '../../../cluster/processes.ts'

const skip = (await siteObstacle()) ?? false

void t.test('an image that was just pulled survives a power cut', { skip }, async (t) => {
  const site = await Site.open()
  t.teardown(() => site.close())
  await site.install({ machines: 1, preloads: [], tell: (line) => t.comment(line) })
  const client = await site.api()
  const metadata = { namespace: 'default', name: 'web' }
  const readinessProbe = { httpGet: { port: 80 }, periodSeconds: 1 }
  const containers = [{ name: 'main', image: IMAGES[0], command: ['serve'], readinessProbe }]
  await client.create(Pod, { metadata, spec: { containers } })
  const isReady = (restarts: number) => async () => {
    const pod = await client.get(Pod, metadata).catch(() => undefined)
    const status = pod?.status.containerStatuses?.[0]
    return status?.ready === true && status.restartCount >= restarts
  }
  await until('the pod is ready', isReady(0), 120_000)
  for (const cuts of [1, 2]) {
    await site.hosts[0]?.cutPower()
    await site.hosts[0]?.machine.start()
    await t.resolves(until('the pod is ready again', isReady(cuts), 120_000))
  }
  const { items } = await client.list(Event, { fieldSelector: 'reason=BackOff' })
  t.strictSame(items, [], 'power cuts are no crash loop')
})
