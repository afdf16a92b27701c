import { Deployment } from '../../../../src/kube/api/generated/apps.ts'
import { ConfigMap, ServiceAccount } from '../../../../src/kube/api/generated/core.ts'
import { ClusterRoleBinding } from '../../../../src/kube/api/generated/rbac.ts'
import { until } from '../../../harness/until.ts'
import { card, ownerCalls, type Scenarios } from './run-scenario.ts'

const namespace = 'default'
const READ = ['get', 'list', 'watch']

/** Users with few rights, and what the console cannot read. */
export const RIGHTS_SCENARIOS: Scenarios = {
  async 'a Role without ReplicaSets gets "Cannot tell" about a failing Deployment'(rig) {
    const { t, page, kube } = rig
    const labels = { app: 'blind' }
    const annotations = { 'simulated.keelson.io/pull': 'fail' }
    const spec = { containers: [{ name: 'app', image: 'web:1' }] }
    const { metadata } = await kube.create(Deployment, {
      metadata: { namespace, name: 'blind' },
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels, annotations }, spec },
      },
    })
    const rules = [{ apiGroups: ['', 'apps'], resources: ['pods', 'deployments'], verbs: READ }]
    await rig.signInWithToken(await rig.newToken('no-sets', rules))
    const rollout = page.getByRole('article', { name: 'Rollout of blind' })
    await rollout.getByText('Cannot tell').waitFor()
    t.equal(await page.getByLabel('Namespace').inputValue(), namespace, 'it opens in its namespace')
    const wrong = card(page, 'What is wrong')
    await wrong
      .getByText(/Cannot tell .* replicasets in default/)
      .first()
      .waitFor()
    t.notMatch(await wrong.innerText(), /No finding|nothing has failed/)

    await rollout.getByRole('link', { name: 'blind' }).click()
    const cause = page.getByRole('region', { name: 'Cause' })
    t.match(await cause.innerText(), /Cannot tell[^]*Could not read: .*replicasets/)
    await page.getByRole('tab', { name: 'Logs' }).click()
    await page.getByText('Cannot tell which pods it has').waitFor()
    await kube.delete(Deployment, metadata)
  },

  async 'a user without pods opens on the kind or the object that it may read'(rig) {
    const { page, kube } = rig
    await kube.create(ConfigMap, { metadata: { namespace, name: 'allowed' } })
    const rule = { apiGroups: [''], resources: ['configmaps'], verbs: READ }
    await rig.signInWithToken(await rig.newToken('one-kind', [rule]))
    await page.getByRole('link', { name: 'allowed' }).waitFor()
    await page.getByRole('button', { name: 'Sign out' }).click()
    await rig.signInWithToken(
      await rig.newToken('one-object', [{ ...rule, resourceNames: ['allowed'] }]),
    )
    await page.getByRole('heading', { level: 1, name: 'allowed' }).waitFor()
  },

  async 'a token that the API no longer accepts leads to the sign-in'(rig) {
    const { t, page, kube } = rig
    const token = await rig.newToken('leaver', [
      { apiGroups: [''], resources: ['pods'], verbs: READ },
    ])
    await rig.signInWithToken(token, '/pods')
    await kube.delete(ServiceAccount, { namespace, name: 'leaver' })
    const form = page.getByRole('heading', { name: 'Sign in to Keelson' })
    await rig.open('/overview')
    await form.waitFor()
    t.match(await page.getByRole('alert').innerText(), 'its token has expired')
  },

  async '"No finding" does not outlast the quorum, also for a user that cannot see the store'(rig) {
    const { t, page, kube } = rig
    const token = await rig.newToken('watcher')
    await kube.create(ClusterRoleBinding, {
      metadata: { name: 'watcher' },
      roleRef: {
        apiGroup: 'rbac.authorization.k8s.io',
        kind: 'ClusterRole',
        name: 'cluster-admin',
      },
      subjects: [{ kind: 'ServiceAccount', namespace, name: 'watcher' }],
    })
    await rig.signInWithToken(token, '/overview')
    await page.getByRole('combobox', { name: 'Namespace' }).selectOption('kube-public')
    const wrong = card(page, 'What is wrong')
    await wrong.getByText('No finding').waitFor()
    const calls = await ownerCalls(t, rig)
    const act = (fault: string) =>
      Promise.all(['m2', 'm3'].map((name) => calls.start('local.act', { name, fault }).ended))
    await act('pause')
    try {
      await wrong
        .getByText('Cannot tell whether anything has failed, because the Kubernetes API')
        .waitFor()
      t.notMatch(await wrong.innerText(), 'No finding')
      t.match(await page.locator('.health-tile').first().innerText(), 'Cannot tell')
      t.match(await page.innerText('.content'), 'What you see may be out of date')
      t.notMatch(await page.innerText('main'), 'would survive')
    } finally {
      await act('resume')
      await until('the store serves again', () =>
        rig.store.get('a').then(
          () => true,
          () => false,
        ),
      )
    }
  },
}
