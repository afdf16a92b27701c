// Scripts read the first finding of a survey as the report's `code` and `fix`.
import { test } from 'tap'
import { survey, withFindings } from '../../../../src/kube/insight/why/index.ts'
import { Deployment } from '../../../../src/kube/api/generated/apps.ts'
import { ConfigMap, Event, Namespace } from '../../../../src/kube/api/generated/core.ts'
import { verdictsOf } from '../../../../src/kube/health/finding.ts'
import { app, DISCOVERY, READY } from './app.ts'
import { ago, clientOf, NOW, stored, type Stored } from './client.ts'

/** Surveys two ready Deployments that lack a ConfigMap, three objects with a warning, and more. */
function surveyWith(...more: readonly Stored[]) {
  const container = { envFrom: [{ configMapRef: { name: 'gone' } }] }
  const web = app({ container, status: READY })
  const warned = ['a', 'b', 'c'].flatMap((name) => [
    stored(ConfigMap, name),
    stored(Event, name, {
      type: 'Warning',
      reason: 'Noise',
      message: 'something minor',
      involvedObject: { kind: 'ConfigMap', name, uid: name },
      lastTimestamp: ago(5),
    }),
  ])
  const second = stored(Deployment, 'second', { spec: web[2]?.object.spec })
  const objects = [...web, second, ...warned, ...more, stored(Namespace, 'shop')]
  return survey(clientOf(objects, DISCOVERY), { namespace: 'shop' }, { now: NOW })
}

void test('a survey lists a stuck deletion, then missing references, then warning Events', async (t) => {
  const deleting = { deletionTimestamp: ago(600), finalizers: ['example.com/keep'] }
  const { code, findings = [] } = await surveyWith(stored(ConfigMap, 'stuck', {}, deleting))
  t.equal(code, 'FinalizerRemains')
  t.match(findings, [
    { severity: 'degraded', code: 'FinalizerRemains' },
    { severity: 'latent', code: 'ConfigMapMissing', objects: { length: 2 } },
    { severity: 'warning', code: 'Warning' },
  ])
})

void test('why -A lists a warning of status before a missing reference', async (t) => {
  const ofStatus = verdictsOf('backups').warning(
    'BackupFailed',
    'The backup failed.',
    'take a backup',
  )
  const report = await surveyWith()
  t.equal(report.code, 'ConfigMapMissing')
  t.equal(withFindings(report, [], [ofStatus]).code, 'BackupFailed')
})
