import t, { test } from 'tap'
import { until } from '../../../harness/until.ts'
import { startWithClients } from '../running-up.ts'
import { CLUSTER_SCENARIOS } from './cluster.ts'
import { INSPECT_SCENARIOS } from './inspect.ts'
import { KIND_SCENARIOS } from './kinds.ts'
import { OBJECT_SCENARIOS } from './object.ts'
import { RIGHTS_SCENARIOS } from './rights.ts'
import { launchBrowser, runScenario, type Scenarios } from './run-scenario.ts'
import { SESSION_SCENARIOS } from './session.ts'
import { STORE_SCENARIOS } from './store.ts'

// The console in Chromium. `SCENARIO=PATTERN` runs only the scenarios whose title matches.

const SCENARIOS: readonly Scenarios[] = [
  // One file's scenarios per line.
  SESSION_SCENARIOS,
  CLUSTER_SCENARIOS,
  STORE_SCENARIOS,
  OBJECT_SCENARIOS,
  KIND_SCENARIOS,
  INSPECT_SCENARIOS,
  RIGHTS_SCENARIOS,
]
const wanted = new RegExp(process.env['SCENARIO'] ?? '')

const [browser, up] = await Promise.all([launchBrowser(t), startWithClients(t, ['--nodes=3'])])
// The API is loaded on first use. Beside a starting Chromium that can outlast a client's patience.
const serves = () => up.kube.api.call('GET', '/version').then(Boolean, () => false)
await until('the API serves', serves, 120_000)
for (const [title, scenario] of SCENARIOS.flatMap((each) => Object.entries(each))) {
  if (!wanted.test(title)) continue
  if (browser === undefined) t.pass(title, { skip: 'NOT TESTED: chromium is not on PATH' })
  else await test(title, (t) => runScenario(t, browser, up, scenario))
}
t.end()
