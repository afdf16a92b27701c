import { spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { pathToFileURL } from 'node:url'
import { test } from 'tap'
import { packageFile } from '../../../src/base/packages/index.ts'
import { ChaosCluster } from '../../../src/verify/chaos/chaos-cluster.ts'
import { temporaryDir } from '../../harness/processes.ts'

const HOUR_MS = 3_600_000
const CLOCK = pathToFileURL(packageFile('dist/src/verify/chaos/faults/shifted-clock.js')).href
/** Tells the time of day by both ways to ask for it, and how long it runs. */
const TELL = `setInterval(() => console.log(JSON.stringify(
  [Date.now(), new Date().getTime(), new Date(5).getTime(), performance.now()])), 20)`

test("the shifted-clock preload moves a running process's wall clock only", async (t) => {
  const file = join(t.testdir(), 'clock')
  writeFileSync(file, '0')
  const env = { ...process.env, KEELSON_CLOCK_FILE: file }
  const child = spawn(process.execPath, [`--import=${CLOCK}`, '-e', TELL], { env })
  t.teardown(() => child.kill())
  const wanted = [HOUR_MS, -HOUR_MS]
  for await (const line of createInterface({ input: child.stdout })) {
    const [now = 0, made = 0, given, ran = 0] = JSON.parse(line) as number[]
    const offset = now - Date.now()
    const [next = 0] = wanted
    t.ok(Math.abs(made - now) < 1000 && given === 5 && ran < HOUR_MS)
    writeFileSync(file, String(next))
    if (Math.abs(offset - next) < 10_000) wanted.shift()
    if (wanted.length === 0) break
  }
})

test('a clock shift is not applied twice when the member restarts', async (t) => {
  const cluster = await ChaosCluster.start(temporaryDir(t), { members: 1 }, false)
  const [member] = cluster.processes.members
  try {
    await cluster.machines[0]?.shiftClock(HOUR_MS)
    await member?.kill()
    member?.launch()
    await member?.ready(60_000)
    const times = readFileSync(member?.spec.logFile ?? '', 'utf8').match(/(?<="ts":")[^"]+/g)
    t.equal(Math.round((Date.parse(times?.at(-1) ?? '') - Date.now()) / HOUR_MS), 1)
  } finally {
    await cluster.close()
  }
})
