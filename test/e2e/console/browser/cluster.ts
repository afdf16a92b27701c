import { Deployment } from '../../../../src/kube/api/generated/apps.ts'
import { Event, Node, Pod, Secret, Service } from '../../../../src/kube/api/generated/core.ts'
import { PodDisruptionBudget } from '../../../../src/kube/api/generated/policy.ts'
import { Role } from '../../../../src/kube/api/generated/rbac.ts'
import { card, enter, type BrowserSession, type Scenarios } from './run-scenario.ts'

const MARKUP = '<img src=x onerror=alert(1)>'
const PULL = 'simulated.keelson.io/pull'

function deploy({ kube }: BrowserSession, namespace: string): Promise<Deployment> {
  const labels = { app: 'web' }
  const spec = { containers: [{ name: 'app', image: 'web:1' }] }
  return kube.create(Deployment, {
    metadata: { namespace, name: 'web' },
    spec: {
      replicas: 2,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
    },
  })
}

/** The overview views, and the summary of an object. */
export const CLUSTER_SCENARIOS: Scenarios = {
  'nodes and pods have graphs of their resource usage': async (rig) => {
    const { page, kube, open } = rig
    await enter(rig, 'usage', '/nodes')
    const legend = (name: string) => page.getByRole('figure', { name: `${name} (simulated)` })
    await legend('Memory in MiB').getByText('sim-1').waitFor()
    const annotations = { 'simulated.keelson.io/cpu': '321m' }
    await kube.create(Pod, {
      metadata: { namespace: 'usage', name: 'busy', annotations },
      spec: { containers: [{ name: 'app', image: 'web:1' }] },
    })
    await open('/pods')
    await page.getByRole('link', { name: 'busy' }).click()
    await legend('CPU in millicores').getByText('321').waitFor()
  },

  'the overview follows a rollout without a reload, and says why it is stuck': async (rig) => {
    const { t, page, kube } = rig
    await enter(rig, 'rollout', '/overview')
    let loads = 0
    page.on('load', () => loads++)
    await card(page, 'Nothing runs here yet').waitFor()
    await page.getByRole('article', { name: 'Node sim-1' }).getByText('Simulated').waitFor()
    await card(page, 'What is wrong').getByText('No finding').waitFor()

    const { metadata } = await deploy(rig, 'rollout')
    const rollout = page.getByRole('article', { name: 'Rollout of web' })
    const change = (image: string, pull: string | null) => {
      const spec = { containers: [{ name: 'app', image }] }
      const template = { metadata: { annotations: { [PULL]: pull } }, spec }
      return kube.patch(Deployment, metadata, { spec: { template } })
    }
    await rollout.getByText('2 of 2 available').waitFor()
    await change('web:typo', 'fail')
    await rollout.getByText('Stuck').waitFor()
    t.match(await rollout.innerText(), /Revision 2\s+web:typo\s+0\/1\s+Revision 1\s+web:1\s+2\/2/)
    t.match(await rollout.innerText(), /ErrImagePull|ImagePullBackOff/)
    await card(page, 'Recent warnings').getByText('web:typo').first().waitFor()
    const finding = card(page, 'What is wrong')
      .getByRole('listitem')
      .filter({ hasText: 'web:typo' })
    // The survey repeats by itself, because the rollout has begun to fail. This skips its pause,
    // which is 20 times as long as the last survey, but not the two minutes without a change.
    await page.evaluate('{ const { now } = Date; Date.now = () => now() + 75_000; null }')
    await finding.getByRole('link', { name: 'web', exact: true }).first().click()
    const cause = page.getByRole('region', { name: 'Cause' })
    t.match(await cause.innerText(), /web:typo[^]*Since\s+deployment\/web was changed by test/)
    await page.goBack()

    await change('web:2', null)
    await rollout.getByText('2 of 2 available').waitFor()
    await rollout.getByText('Revision 1').waitFor({ state: 'detached' })
    t.match(await rollout.innerText(), /Revision 3\s+web:2\s+2\/2/)
    await page.getByRole('button', { name: 'Check again' }).click()
    await card(page, 'What is wrong').getByText('No finding').waitFor()
    t.equal(loads, 0)
  },

  'a drain shows its plan first, and waits for a budget': async (rig) => {
    const { t, page, kube } = rig
    const metadata = { namespace: 'drain', name: 'web' }
    await enter(rig, 'drain', '/workloads')
    await deploy(rig, 'drain')
    await page.getByText('2 of 2 available').first().waitFor()
    const spec = { minAvailable: 2, selector: { matchLabels: { app: 'web' } } }
    await kube.create(PodDisruptionBudget, { metadata, spec })
    const nodes = async () =>
      (await kube.list(Pod, metadata)).items.map((pod) => pod.spec.nodeName ?? '')
    const [name = ''] = await nodes()
    const isCordoned = async () => (await kube.get(Node, { name }))?.spec.unschedulable === true
    const dialog = page.getByRole('dialog')
    const press = async (action: string): Promise<void> => {
      await dialog.getByRole('button', { name: action }).click()
    }
    await rig.open(`/object?apiVersion=v1&kind=Node&name=${name}`)
    await page.getByRole('button', { name: 'Drain' }).click()
    await dialog.getByText(/deployment drain\/web: .*budget/).waitFor()
    t.notOk(await isCordoned(), 'the plan has changed nothing')

    await press('Drain')
    const drain = page.getByRole('article', { name: `Drain of ${name}` })
    await drain.waitFor()
    await page.reload()
    await drain.getByText(/Draining: the pod drain\/web.* cannot be evicted yet/).waitFor()
    await drain.getByRole('button', { name: 'Cancel' }).click()
    await drain.getByText('Cancelled').waitFor()
    await drain.getByRole('button', { name: 'Close' }).click()
    await page.getByRole('button', { name: 'Drain' }).click()
    await press('Drain')
    await drain.getByText('Draining').waitFor()
    await kube.delete(PodDisruptionBudget, metadata)
    await page.getByText(`Drained ${name}`).waitFor()
    t.notOk((await nodes()).includes(name))
    await page.getByRole('button', { name: 'Uncordon' }).click()
    await press('Uncordon')
    await page.getByText(`Uncordoned ${name}`).waitFor()
    t.notOk(await isCordoned())
  },

  "the overview says what would survive a failure, and a dead node's pod is not shown as running":
    async (rig) => {
      const { t, page, kube } = rig
      await enter(rig, 'loss', '/pods')
      // No agent serves this node, so the test reports for it.
      const node = { name: 'by-hand' }
      const ready = (status: string) => ({ conditions: [{ type: 'Ready', status }] })
      await kube.create(Node, {
        metadata: node,
        spec: { unschedulable: true },
        status: ready('True'),
      })
      const { metadata } = await kube.create(Pod, {
        metadata: { namespace: 'loss', name: 'db' },
        spec: { nodeName: node.name, containers: [{ name: 'app', image: 'db:1' }] },
      })
      const status = {
        phase: 'Running',
        conditions: ['Ready', 'ContainersReady'].map((type) => ({ type, status: 'True' })),
        containerStatuses: [{ name: 'app', ready: true, state: { running: {} } }],
      }
      await kube.patch(Pod, metadata, { status }, { subresource: 'status' })
      await rig.open('/overview')
      const survival = card(page, 'What the cluster would survive')
      await survival.getByText('by-hand: it has every ready pod of pod loss/db').waitFor()
      t.notMatch(await survival.innerText(), 'Cannot tell')

      await kube.patch(Node, node, { status: ready('Unknown') }, { subresource: 'status' })
      await rig.open('/pods')
      await page.getByText('Node down').waitFor()
      t.match(await page.getByRole('row').nth(1).innerText(), /0\/1\s+Node down/)
      await page.getByRole('link', { name: 'db', exact: true }).click()
      t.notMatch(await page.getByRole('article', { name: 'Container app' }).innerText(), 'Running')
      await kube.delete(Pod, metadata, { gracePeriodSeconds: 0 })
      await kube.delete(Node, node)
    },

  'the workloads are listed with their state, and can be searched': async (rig) => {
    const { t, page } = rig
    await enter(rig, 'workloads', '/workloads')
    await deploy(rig, 'workloads')
    const row = page.getByRole('table', { name: 'Workloads' }).getByRole('row').nth(1)
    await row.getByText('2 of 2 available').waitFor()
    t.match(await row.innerText(), /web\s.*Deployment\s.*web:1/s)
    await page.getByRole('article', { name: 'Rollout of web' }).waitFor()
    await page.getByRole('searchbox').fill('absent')
    await page.getByText('2 of 2 available').first().waitFor({ state: 'detached' })
  },

  'a Service leads to its pod, and the pod to its Deployment': async (rig) => {
    const { t, page, kube } = rig
    await enter(rig, 'route', '/services')
    const spec = { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] }
    await kube.create(Service, { metadata: { namespace: 'route', name: 'front' }, spec })
    const route = page.getByRole('article', { name: 'Service front' })
    await route.getByText('The selector app=web matches no pod').waitFor()
    await deploy(rig, 'route')
    await route.getByText('2 of 2 ready').waitFor()
    t.match(await route.innerText(), '80 → 8080')

    await route.getByRole('link', { name: /^web-/ }).first().click()
    t.match(await page.getByRole('article', { name: 'Container app' }).innerText(), 'web:1')
    await card(page, 'Owners and dependents')
      .getByRole('link', { name: /^Deployment/ })
      .click()
    const cells = page.getByRole('article', { name: 'Rollout of web' }).getByRole('toolbar')
    const last = cells.getByRole('link', { name: /Running, 1\/1 ready/ }).nth(1)
    const href = await last.getAttribute('href')
    await cells.getByRole('link').first().press('ArrowRight')
    await page.keyboard.press('Enter')
    await page.waitForURL(({ hash }) => hash === href)

    await rig.open('/pods')
    await page.getByRole('searchbox').fill(/name=([^&]+)/.exec(href ?? '')?.[1] ?? '')
    await page.getByText('1 of 2 pods').waitFor()
    t.match(await page.getByRole('row').nth(1).innerText(), /route\s+1\/1\s+Running/)
  },

  "markup in names, annotations and events is shown as text, and a Secret's values stay hidden":
    async (rig) => {
      const { t, page, kube, open } = rig
      const namespace = 'markup'
      await enter(rig, namespace, '/events')
      const annotations = { note: `${MARKUP} hunter2` }
      await kube.create(Role, { metadata: { namespace, name: MARKUP, annotations } })
      const secret = { metadata: { namespace, name: 'login', annotations } }
      await kube.create(Secret, { ...secret, stringData: { password: 'hunter2' } })
      await kube.create(Event, {
        metadata: { namespace, name: 'markup' },
        involvedObject: { apiVersion: Role.apiVersion, kind: 'Role', namespace, name: MARKUP },
        type: 'Warning',
        reason: '<b>Bold</b>',
        message: `Saw ${MARKUP}`,
      })
      const expectText = async (place: string): Promise<void> => {
        await page.getByText(`Saw ${MARKUP}`, { exact: true }).waitFor()
        await page.getByText('<b>Bold</b>', { exact: true }).waitFor()
        t.equal(await page.locator('main img').count(), 0, place)
      }
      await expectText('in the table of events')
      await open('/overview')
      await card(page, 'Recent warnings').waitFor()
      await expectText('on the overview')
      await page.getByRole('link', { name: `Role ${MARKUP}` }).click()
      await page.getByRole('list', { name: 'Annotations' }).getByText(MARKUP).waitFor()
      await expectText('in a summary')

      await open(`/object?apiVersion=v1&kind=Secret&namespace=${namespace}&name=login`)
      await page.getByText('password', { exact: true }).first().waitFor()
      t.notMatch(await page.content(), new RegExp(`hunter2|${btoa('hunter2')}`))
    },
}
