import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { temporaryDir } from '../../harness/processes.ts'
import { CASES, type AlertCase } from './alert-cases.ts'
import { ALERTS, FOLDER, needs, PANELS, QUERIES } from './files.ts'
import { controlPlane, inputSeries, member, MEMBERS, MINUTES, onEach } from './histories.ts'

const withPromtool = needs('promtool')
const HEALTHY = onEach(MEMBERS, (name) => ({ ...member(name), ...controlPlane(name) }))

function promtool(t: Test, ...args: string[]): void {
  const { status, stdout, stderr } = spawnSync('promtool', args, { encoding: 'utf8' })
  t.equal(status, 0, `promtool ${args.slice(0, 2).join(' ')}`, { output: stdout + stderr })
}

/** Writes a file for promtool. JSON is YAML too. */
function fileOf(t: Test, content: object): string {
  const file = join(temporaryDir(t), 'input.yml')
  writeFileSync(file, JSON.stringify(content))
  return file
}

function unitTestOf({ title, change, fires, says, minutes = MINUTES }: AlertCase): object {
  const eval_time = `${minutes}m`
  const expr = 'group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[3h]))'
  const exp_samples = fires.map((name) => ({ labels: `{alertname="Keelson${name}"}`, value: 1 }))
  const alertname = `Keelson${fires[0]}`
  const rule = ALERTS.find(({ alert }) => alert === alertname)
  const action = rule?.annotations?.action.replace('{{ $labels.instance }}', 'm1')
  const expected = says && {
    exp_labels: { ...says[1], ...rule?.labels },
    exp_annotations: { summary: says[0], action },
  }
  return {
    name: title,
    interval: '1m',
    input_series: inputSeries({ ...HEALTHY, ...change }, minutes),
    promql_expr_test: [{ expr, eval_time, exp_samples }],
    alert_rule_test: expected ? [{ alertname, eval_time, exp_alerts: [expected] }] : [],
  }
}

void test(
  'promtool accepts the alert rules, example config and dashboard queries',
  withPromtool,
  async (t) => {
    promtool(t, 'check', 'rules', '--lint-fatal', join(FOLDER, 'alerts.yml'))
    promtool(t, 'check', 'config', '--syntax-only', join(FOLDER, 'prometheus.yml'))
    const rules = QUERIES.map(({ expr }, at) => ({ record: `query${at}`, expr }))
    promtool(t, 'check', 'rules', fileOf(t, { groups: [{ name: 'dashboard', rules }] }))
  },
)

void test(
  'each simulated fault fires its Prometheus alerts and no others',
  withPromtool,
  async (t) => {
    const tests = CASES.map(unitTestOf)
    promtool(t, 'test', 'rules', fileOf(t, { rule_files: [join(FOLDER, 'alerts.yml')], tests }))
  },
)

void test('each alert has a test case, a summary, an action and a row in the docs', async (t) => {
  const tested = new Set(CASES.map(({ fires }) => `Keelson${fires[0]}`))
  for (const { alert = '', annotations } of ALERTS) {
    t.ok(tested.has(alert) && annotations?.summary && annotations.action, alert)
  }
  const rows = ['store', 'cluster']
    .map((book) => readFileSync(`docs/${book}/reference/metrics.md`, 'utf8'))
    .join('')
    .matchAll(/^\| `(Keelson\w+)` \| (.*?) \| (.*?) \|/gm)
  t.strictSame(
    [...rows].map((row) => row.slice(1)),
    ALERTS.map((rule) => [rule.alert, rule.labels?.severity, rule.for ?? 'at once']),
  )
})

void test('each dashboard panel has a description and a unit, and uses the variables', async (t) => {
  for (const { title, description, datasource, fieldConfig, targets = [] } of PANELS) {
    t.ok(description && fieldConfig?.defaults.unit && targets.length > 0, title)
    t.equal(datasource?.uid, '${datasource}')
    const selectors = targets.flatMap(({ expr }) => expr.match(/\{.*?\}/g) ?? [''])
    t.ok(selectors.every((selector) => selector.includes("cluster='$cluster'")))
  }
})
