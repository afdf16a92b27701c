// `test/e2e/vm/run.sh pair`: the first day of a cluster on two machines as users have them.
import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import t, { test } from 'tap'
import { errorText } from '../../../../src/base/index.ts'
import { DOCKER } from './docker.ts'
import { GVISOR } from './gvisor.ts'
import { findPair, onBoth, PAIR_DIR, startPair, type Pair } from './machines.ts'
import { NETWORK } from './network.ts'
import { OTHER_INIT } from './other-init.ts'
import { RESET, UNIT } from './reset.ts'
import { RESOURCES } from './resources.ts'
import { RESTARTS } from './restarts.ts'
import { ROUTER } from './router.ts'
import { INSTALL, SET_UP } from './set-up.ts'
import type { PairStep } from './step.ts'

const HOUR_MS = 3_600_000
/** These need machines without a cluster. The last one removes systemd from m2. */
const AFTER_RESET = [UNIT, ROUTER, OTHER_INIT]
const ON_CLUSTER = [...NETWORK, ...RESOURCES, GVISOR, ...RESTARTS, ...DOCKER]
const STEPS = [...SET_UP, ...ON_CLUSTER, RESET, ...AFTER_RESET]
const USAGE = `usage: test/e2e/vm/run.sh pair [--boot | STEP...]

Boots two machines, sets up a cluster, and runs the steps that you name, or else all of them.
--boot only boots the machines, and keeps them for four hours or until Ctrl-C. Other runs then use
those machines, and run only the steps that you name. The steps that follow reset in this list need
machines without a cluster.

${STEPS.map(({ name, title }) => `  ${name.padEnd(12)} ${title}`).join('\n')}`

const { values, positionals: names } = parseArgs({
  options: { boot: { type: 'boolean' }, help: { type: 'boolean' } },
  allowPositionals: true,
})
if (values.help || !names.every((name) => STEPS.some((step) => step.name === name))) {
  console.error(USAGE)
  process.exit(values.help ? 0 : 2)
}

t.setTimeout(5 * HOUR_MS)
process.env['PATH'] += `:/usr/sbin:/sbin:${resolve('.cache/bin')}`
const keptPair = await findPair()
const pair = keptPair ?? (await startPair(t))
if (values.boot) {
  await test('the machines are kept', { timeout: 5 * HOUR_MS }, () => wait(4 * HOUR_MS))
} else {
  for (const step of chosenSteps()) {
    if (!(await runStep(step, pair)) && SET_UP.includes(step)) break
  }
}

function chosenSteps(): readonly PairStep[] {
  const named = STEPS.filter(({ name }) => names.includes(name))
  if (keptPair !== undefined) return named
  if (named.length === 0) return STEPS
  const needsCluster = named.some((step) => !AFTER_RESET.includes(step))
  const needsReset = needsCluster && named.some((step) => AFTER_RESET.includes(step))
  const needed = [...(needsCluster ? SET_UP : [INSTALL]), ...(needsReset ? [RESET] : [])]
  return STEPS.filter((step) => named.includes(step) || needed.includes(step))
}

/** Resolves with whether the step ran to its end. */
async function runStep({ name, title, run }: PairStep, machines: Pair): Promise<boolean> {
  let hasEnded = false
  await test(`${name}: ${title}`, { timeout: HOUR_MS }, async (t) => {
    try {
      await run(t, machines)
      hasEnded = true
    } catch (error) {
      // dpkg draws its progress with carriage returns, at which tap's parser stops for good.
      t.comment(errorText(error).replaceAll(/.*\r(?!\n)|\r/g, ''))
      t.fail('the step has ended early', { diagnostic: false })
    }
    // This must happen within the step: once no test is pending, tap's teardown ends the machines.
    if (!t.passing()) await saveJournals(name, machines)
  })
  return hasEnded
}

async function saveJournals(stepName: string, machines: Pair): Promise<void> {
  await onBoth(machines, async (vm, name) => {
    const journal = await vm.run('journalctl -n 3000').catch(errorText)
    writeFileSync(join(PAIR_DIR, `${name}-after-${stepName}.log`), journal)
  })
}
