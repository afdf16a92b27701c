import type { Locator, Page } from 'playwright-core'
import { Deployment } from '../../../../src/kube/api/generated/apps.ts'
import { ConfigMap, Pod, Secret } from '../../../../src/kube/api/generated/core.ts'
import { until } from '../../../harness/until.ts'
import type { BrowserSession, Scenarios } from './run-scenario.ts'

const namespace = 'default'
const MAPS = '/api/v1/namespaces/default/configmaps'
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments'
const MERGE = 'merge-patch+json'
const MANIFESTS = `apiVersion: v1
kind: Namespace
metadata: {name: zoo}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: yaks.zoo.test}
spec:
  group: zoo.test
  scope: Namespaced
  names: {kind: Yak, plural: yaks}
  versions:
  - name: v1
    served: true
    storage: true
    additionalPrinterColumns: [{name: Coat, type: string, jsonPath: .coat}]
    schema: {openAPIV3Schema: {type: object, properties: {coat: {type: string}}}}
---
{apiVersion: zoo.test/v1, kind: Yak, metadata: {name: bo, namespace: zoo}, coat: <b>shaggy</b>}
---
{apiVersion: zoo.test/v1, kind: Yak, metadata: {name: mo, namespace: zoo}, coat: shorn}
`

const button = (within: Page | Locator, name: string) =>
  within.getByRole('button', { name, exact: true })
const editor = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true })

function routeOf(kind: string, name: string, tab = 'summary'): string {
  const apiVersion = kind === 'Deployment' ? 'apps/v1' : 'v1'
  return `/object?${new URLSearchParams({ apiVersion, kind, namespace, name, tab }).toString()}`
}

function createDeployment({ kube }: BrowserSession, name: string): Promise<Deployment> {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: { containers: [{ name, image: 'app:1' }] } }
  const spec = { replicas: 1, selector: { matchLabels: labels }, template }
  return kube.create(Deployment, { metadata: { namespace, name }, spec })
}

/** The editor draws only the lines in view, so tests write the whole text. */
async function write(page: Page, name: string, text: string): Promise<void> {
  await editor(page, name).press('ControlOrMeta+a')
  await page.keyboard.insertText(text)
}

/** `allTextContents` does not wait, and finds no line while the tab is still being drawn. */
async function editedLines(page: Page): Promise<string[]> {
  const lines = editor(page, 'Edited YAML').locator('.cm-line')
  await lines.first().waitFor()
  return lines.allTextContents()
}

async function edit(page: Page, from: string, to: string): Promise<void> {
  const lines = await editedLines(page)
  await write(page, 'Edited YAML', lines.join('\n').replace(from, to))
  await button(page, 'Review changes').click()
}

async function confirm(page: Page, action: string): Promise<void> {
  await button(page.getByRole('dialog'), action).click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
}

/** Resources, an object's tabs and actions, and the past. */
export const OBJECT_SCENARIOS: Scenarios = {
  async 'YAML is saved after a dry-run diff, and no other change is lost'(rig) {
    const { t, page, kube } = rig
    const metadata = { namespace, name: 'edited' }
    const dialog = page.getByRole('dialog')
    const stored = async () => (await kube.get(ConfigMap, metadata))?.data
    const change = (data: Record<string, string>) =>
      kube.api.call('PATCH', `${MAPS}/edited`, { data }, MERGE)
    await kube.create(ConfigMap, { metadata, data: { colour: 'red', size: 'small' } })
    await rig.signIn(routeOf('ConfigMap', 'edited', 'yaml'))
    await button(page, 'Edit').click()
    await edit(page, 'colour: red', 'no good: blue')
    t.match(await page.getByRole('alert').innerText(), 'data[no good]', 'the invalid field')

    await page.getByRole('tab', { name: 'History' }).click()
    await page.getByRole('tab', { name: 'YAML' }).click()
    await change({ size: 'large' })
    await edit(page, 'no good', 'colour')
    await dialog.locator('.added').waitFor()
    t.same(await dialog.locator('.removed, .added').allTextContents(), [
      '-  colour: red',
      '+  colour: blue',
    ])
    await dialog.getByText('no pod is touched').waitFor()
    t.same(await stored(), { colour: 'red', size: 'large' }, 'the dry run has changed nothing')

    await change({ colour: 'green' })
    await button(dialog, 'Save').click()
    t.match(await dialog.getByRole('alert').innerText(), /Not saved.*data\.colour/)
    await confirm(page, 'Cancel')
    await button(page, 'Review changes').click()
    await dialog.getByText(/Saving overwrites.*data\.colour/).waitFor()
    await change({ size: 'huge' })
    await confirm(page, 'Overwrite')
    t.same(await stored(), { colour: 'blue', size: 'huge' })
  },

  async "a Secret's stringData does not overwrite another client's change"(rig) {
    const { t, page, kube } = rig
    const metadata = { namespace, name: 'contested' }
    const dialog = page.getByRole('dialog')
    const stored = async () => atob((await kube.get(Secret, metadata))?.data?.['key'] ?? '')
    const change = (key: string) => kube.patch(Secret, metadata, { stringData: { key } })
    await kube.create(Secret, { metadata, stringData: { key: 'first' } })
    await rig.signIn(routeOf('Secret', 'contested', 'yaml'))
    await button(page, 'Show values and edit').click()
    await edit(page, 'kind: Secret', 'kind: Secret\nstringData: {key: mine}')
    await dialog.locator('.added').waitFor()
    await change('theirs')
    await button(dialog, 'Save').click()
    t.match(await dialog.getByRole('alert').innerText(), /Not saved.*data\.key/)
    await confirm(page, 'Cancel')
    await button(page, 'Discard').click()

    await rig.open('/apply')
    const manifest = { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { key: 'mine' } }
    await write(page, 'YAML to apply', JSON.stringify(manifest))
    await button(page, 'Dry run').click()
    await button(page, 'Dry run, taking over these fields').click()
    await page.getByText('To be changed').waitFor()
    await change('theirs again')
    await button(page, 'Apply by force').click()
    t.match(await page.getByRole('alert').innerText(), /Applied 0 of 1.*Not saved.*data\.key/)
    t.equal(await stored(), 'theirs again')
  },

  async 'a pod is applied together with its ServiceAccount and its PriorityClass'(rig) {
    const { t, page, kube } = rig
    const pod = (name: string, spec: object) => {
      const containers = [{ name, image: 'app:1' }]
      return { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { containers, ...spec } }
    }
    const documents = [
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'runner' } },
      pod('with-account', { serviceAccountName: 'runner' }),
      pod('before-class', { priorityClassName: 'urgent' }),
      {
        apiVersion: 'scheduling.k8s.io/v1',
        kind: 'PriorityClass',
        metadata: { name: 'urgent' },
        value: 7,
      },
    ]
    await rig.signIn('/apply')
    await write(page, 'YAML to apply', documents.map((one) => JSON.stringify(one)).join('\n---\n'))
    await button(page, 'Dry run').click()
    await button(page, 'Apply').click()
    await page.getByRole('link', { name: 'Pod default/before-class' }).waitFor()
    await page.getByText('Applied 4 objects').waitFor()
    t.equal((await kube.get(Pod, { namespace, name: 'before-class' }))?.spec.priority, 7)
    for (const name of ['with-account', 'before-class']) await kube.delete(Pod, { namespace, name })
  },

  async 'a dialog offers no Cancel once its write has been sent'(rig) {
    const { t, page, kube } = rig
    await kube.create(ConfigMap, { metadata: { namespace, name: 'doomed' } })
    await rig.signIn(routeOf('ConfigMap', 'doomed'))
    const held = Promise.withResolvers<void>()
    await page.route(/configmaps\/doomed/, (route) => held.promise.then(() => route.continue()))
    const dialog = page.getByRole('dialog')
    await button(page, 'Delete').click()
    await button(dialog, 'Delete').click()
    await dialog.getByRole('button', { name: 'Cancel', disabled: true }).waitFor()
    await page.keyboard.press('Escape')
    await page.keyboard.press('Escape')
    t.ok(await dialog.isVisible())
    held.resolve()
    await page.getByText('Deleting doomed').waitFor()
  },

  async 'the YAML editor keeps fast keystrokes in order, and can recreate a deleted object'(rig) {
    const { t, page, kube } = rig
    const { metadata } = await kube.create(ConfigMap, { metadata: { namespace, name: 'revived' } })
    await rig.signIn(routeOf('ConfigMap', 'revived', 'yaml'))
    await button(page, 'Edit').click()
    const words = 'the quick brown fox jumps over the lazy dog'
    await editor(page, 'Edited YAML').press('ControlOrMeta+End')
    await page.keyboard.type(`data: {words: ${words}}`)
    await kube.delete(ConfigMap, metadata)
    await page.getByText('The object has been deleted').waitFor()
    const lines = await editedLines(page)
    t.equal(lines.at(-1), `data: {words: ${words}}`)
    await rig.open('/apply')
    await write(page, 'YAML to apply', lines.join('\n'))
    await button(page, 'Dry run').click()
    await button(page, 'Apply').click()
    await page.getByText('Applied 1 object').waitFor()
    t.same((await kube.get(ConfigMap, metadata))?.data, { words })
  },

  async "a dry run shows a plan, and an old version is restored with the user's rights"(rig) {
    const { t, page, kube } = rig
    const { metadata } = await createDeployment(rig, 'planned')
    const stored = () => kube.get(Deployment, metadata)
    const image = async () => (await stored())?.spec.template.spec.containers[0]?.image
    await until('its pod is ready', async () => (await stored())?.status.readyReplicas === 1)
    const plan = page.getByRole('complementary', { name: 'Plan' })
    const dialog = page.getByRole('dialog')
    await rig.signIn('/apply')
    const huge = '{spec: {containers: [{name: planned, resources: {requests: {cpu: 900}}}]}}'
    const part = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: planned}, spec: {template: ${huge}}}`
    await write(page, 'YAML to apply', part)
    await button(page, 'Dry run').click()
    await plan.getByText(/default\/planned: 1 pod: .*Insufficient cpu/).waitFor()
    t.equal((await stored())?.metadata.generation, 1, 'the plan has changed nothing')

    const change = (to: string) => {
      const spec = { template: { spec: { containers: [{ name: 'planned', image: to }] } } }
      return kube.patch(Deployment, metadata, { spec }, { type: 'strategic-merge' })
    }
    const ask = async (version: string): Promise<void> => {
      await page.locator('summary').getByText(version, { exact: true }).click()
      await button(page, 'Restore this version').click()
    }
    await change('app:2')
    await rig.open(routeOf('Deployment', 'planned', 'history'))
    await ask('Created')
    await plan.getByText(/default\/planned: 1 restarted/).waitFor()
    t.match(await dialog.locator('.removed, .added').allTextContents(), ['app:2', 'app:1'])
    await change('app:3')
    await confirm(page, 'Restore')
    t.match(await page.getByRole('alert').innerText(), 'has changed since the diff was made')
    await button(page, 'Restore this version').click()
    await confirm(page, 'Restore')
    await page.getByText('Restored 1 object').waitFor()
    t.equal(await image(), 'app:1')

    await change('app:4')
    await button(page, 'Sign out').click()
    const rules = [
      { apiGroups: ['apps'], resources: ['deployments'], verbs: ['get', 'list', 'watch'] },
    ]
    const token = await rig.newToken('historian', rules)
    await rig.signInWithToken(token, routeOf('Deployment', 'planned', 'history'))
    await ask('keelson-rewind')
    await dialog.getByText('cannot patch resource "deployments"').waitFor()
    t.ok(await button(dialog, 'Restore').isDisabled())
    t.equal(await image(), 'app:4')
  },

  async 'the live YAML view keeps its scroll position'(rig) {
    const { t, page, kube } = rig
    const keys = Array.from({ length: 100 }, (_, at) => `key-${100 + at}`)
    const data = Object.fromEntries(keys.map((key) => [key, 'old']))
    const created = await kube.create(ConfigMap, { metadata: { namespace, name: 'long' }, data })
    await rig.signIn(routeOf('ConfigMap', 'long', 'yaml'))
    const scroller = page.locator('.cm-scroller')
    await scroller.hover()
    await page.mouse.wheel(0, 400)
    const top = (): Promise<number> => scroller.evaluate((element) => element.scrollTop)
    await until('the text has scrolled', async () => (await top()) === 400)
    const changed = { ...data, 'key-100': 'new', 'key-130': 'renewed' }
    await kube.update(ConfigMap, { ...created, data: changed })
    await page.getByText('key-130: renewed').waitFor()
    await page.evaluate('new Promise((done) => requestAnimationFrame(() => setTimeout(done)))')
    t.equal(await top(), 400)
  },

  async 'a workload is scaled and restarted, and its history names each manager'(rig) {
    const { t, page, kube } = rig
    const { metadata } = await createDeployment(rig, 'scaled')
    await rig.signIn(routeOf('Deployment', 'scaled', 'history'))
    await button(page, 'Scale').click()
    await page.getByLabel('Replicas').fill('2')
    await confirm(page, 'Scale')
    await button(page, 'Restart').click()
    await confirm(page, 'Restart')
    const { spec } = (await kube.get(Deployment, metadata)) ?? {}
    t.equal(spec?.replicas, 2)
    t.ok(spec?.template.metadata?.annotations?.['kubectl.kubernetes.io/restartedAt'])

    const image = {
      spec: { template: { spec: { containers: [{ name: 'scaled', image: 'app:2' }] } } },
    }
    await kube.api.call(
      'PATCH',
      `${DEPLOYMENTS}/scaled?fieldManager=release-bot`,
      image,
      'strategic-merge-patch+json',
    )
    const row = page.getByRole('listitem').filter({ hasText: 'containers[name=scaled].image' })
    t.match(await row.innerText(), /release-bot[^]*app:1 app:2/)
    await row.locator('summary').click()
    t.match(await row.locator('.added', { hasText: 'image' }).innerText(), 'app:2')

    await button(page, 'Delete').click()
    await kube.delete(Deployment, metadata)
    await createDeployment(rig, 'scaled')
    await button(page.getByRole('dialog'), 'Delete').click()
    t.match(await page.getByRole('alert').innerText(), /UID in the precondition .* does not match/)
    await confirm(page, 'Cancel')
    await page.getByText('app:2').first().waitFor({ state: 'detached' })
    await button(page, 'Delete').click()
    await confirm(page, 'Delete')
    t.equal(await kube.get(Deployment, metadata), undefined)
  },

  async "a Secret's values stay hidden until the user asks for them"(rig) {
    const { t, page, kube } = rig
    const values = ['first-password', 'second-password']
    const leak = new RegExp([...values, ...values.map(btoa)].join('|'))
    const secret = (password = '') => {
      const applied = JSON.stringify({ stringData: { password } })
      const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': applied }
      return { metadata: { namespace, name: 'login', annotations }, stringData: { password } }
    }
    await kube.create(Secret, secret(values[0]))
    await kube.api.call('PUT', '/api/v1/namespaces/default/secrets/login', secret(values[1]))
    await rig.signIn(routeOf('Secret', 'login'))
    await page.getByRole('heading', { name: 'password' }).waitFor()
    t.notMatch(await page.content(), leak, 'in the summary')
    await page.getByRole('tab', { name: 'YAML' }).click()
    await page.getByText('password: (hidden)').waitFor()
    t.notMatch(await page.content(), leak, 'in the YAML')
    await page.getByRole('tab', { name: 'History' }).click()
    await page.getByText('data.password').click()
    await page.getByText('+  password: (hidden, changed)').waitFor()
    t.notMatch(await page.content(), leak, 'in the history')
    await button(page, 'Show values').click()
    await page.getByText(`+  password: ${btoa('second-password')}`).waitFor()
    await page.getByRole('tab', { name: 'Summary' }).click()
    await page.getByText('second-password', { exact: true }).waitFor()

    await rig.open('/apply')
    const data = 'data: {other: eA==}'
    await write(
      page,
      'YAML to apply',
      `{apiVersion: v1, kind: Secret, metadata: {name: login}, ${data}}`,
    )
    await button(page, 'Dry run').click()
    await page.getByText('+  other: (hidden)').waitFor()
    t.notMatch(await page.content(), leak, 'in the diff of an apply')
  },

  async 'several documents are applied, and a custom kind gets its table'(rig) {
    const { t, page, kube } = rig
    await rig.signIn('/apply')
    await write(page, 'YAML to apply', MANIFESTS)
    await button(page, 'Dry run').click()
    await page.getByText('Yak mo').waitFor()
    const states = () => page.locator('.steps .badge').allTextContents()
    t.same(await states(), ['To be created', 'To be created', 'Not checked', 'Not checked'])
    await button(page, 'Apply').click()
    await page.getByText('Applied 4 objects').waitFor()

    const bo = '/apis/zoo.test/v1/namespaces/zoo/yaks/bo?fieldManager=barber'
    await kube.api.call('PATCH', bo, { coat: 'bald' }, MERGE)
    await button(page, 'Dry run').click()
    t.match(await page.getByRole('alert').innerText(), 'conflict with "barber"')
    t.same(await states(), ['Unchanged', 'Unchanged', 'Refused', 'Unchanged'])
    await button(page, 'Dry run, taking over these fields').click()
    await button(page, 'Apply by force').click()
    await page.getByText('Changed', { exact: true }).waitFor()

    await page.getByRole('link', { name: 'Resources' }).click()
    // The page of results has links to Yaks too.
    await page.getByText('Changed', { exact: true }).waitFor({ state: 'detached' })
    await page.getByRole('link', { name: 'Yak' }).click()
    await page.getByRole('cell', { name: 'shorn' }).waitFor()
    await page.getByRole('searchbox', { name: 'Search' }).fill('shaggy')
    await page.getByRole('cell', { name: 'shorn' }).waitFor({ state: 'detached' })
    t.same(await page.getByRole('cell').allTextContents(), ['bo', 'zoo', '<b>shaggy</b>'])
    await page.getByRole('link', { name: 'bo', exact: true }).click()
    await page.getByRole('definition').getByText('<b>shaggy</b>').waitFor()
  },

  async 'the view of a past time shows a deleted object and its history'(rig) {
    const { t, page, kube } = rig
    const made = await kube.create(ConfigMap, { metadata: { namespace, name: 'bygone' } })
    await rig.signIn('/resources?apiVersion=v1&kind=ConfigMap&search=bygone')
    const link = page.getByRole('link', { name: 'bygone' })
    await link.waitFor()
    const existedAt = Date.now()
    await kube.delete(ConfigMap, made.metadata)
    await link.waitFor({ state: 'detached' })

    await page.getByLabel('Time', { exact: true }).selectOption('As far back as possible')
    await page.getByText('History reaches back to').waitFor()
    await page.getByLabel('Point in time').fill(String(existedAt))
    await link.click()
    await page.getByRole('tab', { name: 'YAML' }).click()
    await page.getByText(made.metadata.uid).waitFor()
    t.equal(await page.locator('main').getByRole('button').count(), 0, 'no action is offered')

    await button(page, 'Back to now').click()
    await page.getByRole('link', { name: 'its history' }).click()
    await page.getByText('Deleted', { exact: true }).waitFor()
    t.same(await page.locator('.versions .badge').allTextContents(), ['Deleted', 'Created'])
  },

  async "on another API, the menu's times come from the renewals of Leases"(rig) {
    const { page } = rig
    await page.route('**/kube/keelson/time*', (route) => route.fulfill({ status: 404, body: '{}' }))
    await rig.signInWithToken(await rig.newToken('timeless'), '/pods')
    await page.getByLabel('Time', { exact: true }).selectOption('1 minute ago')
    await page.getByText('need permission to list the Leases').waitFor()
    await button(page, 'Sign out').click()
    await rig.signIn('/pods')
    await page.getByLabel('Time', { exact: true }).selectOption('As far back as possible')
    await page.getByText('History reaches back to').waitFor()
  },

  async 'a user with only get sees an object, and is told that its history needs more'(rig) {
    const { page, kube } = rig
    await kube.create(ConfigMap, { metadata: { namespace, name: 'readable' } })
    const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get'] }]
    const token = await rig.newToken('getter', rules)
    await rig.signInWithToken(token, routeOf('ConfigMap', 'readable', 'yaml'))
    await page.getByText('name: readable').waitFor()
    await page.getByText('Not live').waitFor()
    await page.getByRole('tab', { name: 'History' }).click()
    await page.getByText('You lack permission to see this').waitFor()
    await page.getByLabel('Time', { exact: true }).selectOption('1 minute ago')
    await page.getByText('This is the cluster as it stood').waitFor()
  },
}
