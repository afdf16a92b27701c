import { test } from 'tap'
import { compare, obstacle, type Scenario } from './scenario.ts'

/** Makes a test of each scenario's short form. The variable `SCENARIO` chooses by title. */
export function testShortForms(scenarios: readonly Scenario[]): void {
  const chosen = new RegExp(process.env['SCENARIO'] ?? '')
  for (const scenario of scenarios.filter(({ title }) => chosen.test(title))) {
    if (scenario.isFullOnly !== true) testScenario(scenario, false)
  }
}

/** Makes a test of one form of a scenario. */
export function testScenario(scenario: Scenario, isFull: boolean): void {
  void test(scenario.title, { skip: obstacle(scenario) ?? false }, async (t) => {
    const { worse, ...outcomes } = await compare(scenario, isFull)
    t.comment(JSON.stringify(outcomes))
    t.strictSame(worse, [], 'Keelson is no worse than etcd', outcomes)
  })
}
