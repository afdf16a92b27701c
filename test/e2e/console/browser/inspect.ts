import { ConfigMap, Namespace, Pod, Secret } from '../../../../src/kube/api/generated/core.ts'
import { until } from '../../../harness/until.ts'
import { enter, type Scenarios } from './run-scenario.ts'

const APP = { name: 'app', image: 'web:1' }
const NEEDLES = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'needles.search.test' },
  spec: {
    group: 'search.test',
    scope: 'Namespaced',
    names: { kind: 'Needle', plural: 'needles' },
    versions: [
      { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
    ],
  },
}

/** Usage metrics, the search across kinds, and the fixes of `why`. */
export const INSPECT_SCENARIOS: Scenarios = {
  async 'pods can be sorted by usage, and nodes show usage and requests separately'(rig) {
    const { t, page, kube, open } = rig
    await enter(rig, 'top', '/pods')
    const create = (name: string, cpu: string, memory: string, spec: object) => {
      const annotations = { 'simulated.keelson.io/cpu': cpu, 'simulated.keelson.io/memory': memory }
      const containers = ['a', 'b'].map((id) => ({
        ...APP,
        name: id,
        resources: { requests: { memory: '32Gi' } },
      }))
      return kube.create(Pod, {
        metadata: { namespace: 'top', name, annotations },
        spec: { containers, ...spec },
      })
    }
    await create('big', '450m', '31Gi', { nodeName: 'sim-1' })
    await create('hot', '2', '1Gi', { nodeName: 'sim-1' })
    await create('held', '9', '9Gi', { schedulingGates: [{ name: 'test' }] })
    await page.getByRole('row', { name: '900m 62 GiB' }).waitFor()
    await page.getByRole('row', { name: '4000m 2 GiB' }).waitFor()
    await page.getByText('is not measured').waitFor()
    const column = (title: string) => page.locator(`[data-title=${title}]`).allInnerTexts()
    await page.getByRole('button', { name: 'CPU' }).click()
    t.strictSame(await column('CPU'), ['4000m', '900m', '–'])
    await page.getByRole('button', { name: 'Memory' }).click()
    t.strictSame(await column('Name'), ['big', 'hot', 'held'])

    await open('/nodes')
    const node = page.getByRole('article', { name: 'Node sim-1' })
    const percent = (name: string) =>
      node.getByRole('meter', { name }).getAttribute('aria-valuenow')
    t.equal(await percent('Memory used'), '25')
    t.equal(await percent('Memory requested'), '50')

    await page.route(/metrics\.k8s\.io/, (route) => route.fulfill({ status: 503 }))
    await node.getByText('no metrics').first().waitFor()
    t.equal(await node.getByRole('meter', { name: 'used' }).count(), 0, 'stale usage is dropped')
    await page.route(/metrics\.k8s\.io/, (route) => route.fulfill({ status: 404 }))
    await open('/pods')
    await page.getByText('the cluster does not serve metrics.k8s.io').waitFor()
    await page.getByRole('link', { name: 'hot' }).waitFor()
    t.strictSame(await column('CPU'), ['–', '–', '–'])
    await kube.delete(Namespace, { name: 'top' })
  },

  async 'pods with a long common prefix can be told apart in a window of 1280 pixels'(rig) {
    const { t, page, kube } = rig
    await page.setViewportSize({ width: 1280, height: 800 })
    await enter(rig, 'narrow', '/pods')
    const names = ['x7k2p', 'q9z4m'].map(
      (end) => `checkout-payment-gateway-worker-7d9f8c6b5d-${end}`,
    )
    for (const name of [...names, 'short']) {
      await kube.create(Pod, {
        metadata: { namespace: 'narrow', name },
        spec: { containers: [APP] },
      })
      await page.getByRole('link', { name }).waitFor()
    }
    const hidden = await page
      .locator('[data-title=Name], .table .scroller')
      .evaluateAll((all) =>
        all.map((one) => one.scrollWidth - one.clientWidth + one.scrollHeight - one.clientHeight),
      )
    t.strictSame(hidden, [0, 0, 0, 0])
    await kube.delete(Namespace, { name: 'narrow' })
  },

  async 'the search finds any kind, and names the kinds that it could not read'(rig) {
    const { t, page, kube } = rig
    const metadata = { namespace: 'default', name: 'haystack' }
    await kube.api.call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', NEEDLES)
    const needle = { apiVersion: 'search.test/v1', kind: 'Needle', metadata }
    const path = '/apis/search.test/v1/namespaces/default/needles'
    await until('the kind is served', () =>
      kube.api.call('POST', path, needle).then(Boolean, () => false),
    )
    await kube.create(Secret, { metadata })
    await kube.create(ConfigMap, {
      metadata: { ...metadata, name: 'straw', labels: { in: 'haystack' } },
    })
    const kinds = async (): Promise<string[]> => {
      await page
        .getByText(/^Showing/)
        .filter({ hasNotText: 'Still reading' })
        .waitFor()
      return (await page.locator('[data-title=Kind]').allInnerTexts()).toSorted()
    }
    await rig.signIn('/search')
    await page.getByRole('searchbox').fill('HAYST')
    t.strictSame(await kinds(), ['ConfigMap', 'Needle', 'Secret'])
    t.notMatch(await page.innerText('main'), 'searched, because')
    await page.route(/\/secrets\?/, (route) => route.fulfill({ status: 503 }), { times: 1 })
    await page.getByRole('button', { name: 'Refresh' }).click()
    await page.getByText('the API failed or timed out: Secret.').waitFor()
    await page.getByRole('row', { name: 'Needle' }).getByRole('link').click()
    await page.getByRole('heading', { level: 1, name: 'haystack' }).waitFor()

    await page.getByRole('combobox', { name: 'Namespace' }).selectOption('default')
    await page.getByRole('button', { name: 'Sign out' }).click()
    const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['list'] }]
    await rig.signInWithToken(await rig.newToken('searcher', rules), '/search?q=haystack')
    t.strictSame(await kinds(), ['ConfigMap'])
    t.match(await page.innerText('main'), /you lack permission to list them: .*CronJob/)
  },

  async "the command that fixes a pod's problem can be copied to the clipboard"(rig) {
    const { t, page, kube } = rig
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    await enter(rig, 'fix', '/pods')
    const containers = [{ ...APP, envFrom: [{ configMapRef: { name: 'settings' } }] }]
    await kube.create(Pod, { metadata: { namespace: 'fix', name: 'web' }, spec: { containers } })
    await page.getByRole('link', { name: 'web', exact: true }).click()
    const fix = page.getByRole('region', { name: 'Cause' }).locator('dt:text-is("Fix") + dd')
    await fix.getByRole('button', { name: 'Copy' }).click()
    await page.getByText('Copied the command').waitFor()
    const copied = await page.evaluate('navigator.clipboard.readText()')
    t.match(copied, /kubectl.*settings/)
    t.match(await page.innerText('.cause-steps'), /Replace KEY and VALUE[^]*current context/)
    t.equal(copied, await fix.locator('code').innerText())
    await kube.delete(Namespace, { name: 'fix' })
  },
}
