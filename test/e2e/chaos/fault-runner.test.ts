import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { test, type Test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { ProxiedPeerNetwork } from '../../../src/verify/chaos/index.ts'
import { FaultRunner } from '../../../src/verify/chaos/faults/fault-runner.ts'
import { MemberDiskAndClockFaults } from '../../../src/verify/chaos/faults/member-disk-and-clock-faults.ts'
import { connect } from '../../../src/client/index.ts'
import { realClock } from '../../../src/os/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { LocalCluster } from '../../../src/store/process/local-cluster/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'

/** A cluster of one program that notes each start in a file, and then does as `script` says. */
async function openLone(t: Test, script: string) {
  const dir = temporaryDir(t)
  const program = join(dir, 'program')
  writeFileSync(program, `#!/bin/sh\necho started >>"$0.starts"\n${script}\n`, { mode: 0o700 })
  const processes = await LocalCluster.open(join(dir, 'cluster'), { members: 1, program })
  t.teardown(() => Promise.all(processes.members.map((member) => member.kill())))
  const starts = (): number =>
    existsSync(`${program}.starts`)
      ? readFileSync(`${program}.starts`, 'utf8').split('\n').length - 1
      : 0
  return { dir, processes, starts }
}

void test('launching a local member twice at once starts only one process', async (t) => {
  const { processes, starts } = await openLone(t, 'exec sleep 60')
  const [member] = processes.members
  member?.launch()
  member?.launch()
  await until('the member starts', () => starts() !== 0)
  // No event tells that a second one does not start.
  await wait(200)
  t.equal(starts(), 1)
})

void test("the fault runner does not report a fault's delayed exit as an unexpected death", async (t) => {
  const script = '[ "$(wc -l <"$0.starts")" -gt 1 ] && exec sleep 60\nsleep 1'
  const { dir, processes, starts } = await openLone(t, script)
  const network = await ProxiedPeerNetwork.open(1)
  t.teardown(() => network.close())
  const client = connect({
    endpoints: processes.members.map(({ spec }) => spec.client),
    openChannel: (url) => http2Engine.connect(url),
    clock: realClock,
    random: seededRandom(1),
  })
  t.teardown(() => client.close())
  const machines = [await MemberDiskAndClockFaults.open(join(dir, 'clock'))]
  const faults = new FaultRunner({ machines, network, processes }, {}, client, 0)
  for (const member of processes.members) member.launch()
  const stop = new AbortController()
  const step = { kind: 'failDiskFollower', calmMs: 0, lastsMs: 100, pick: 0 } as const
  const running = faults.run([[step]], stop)
  await until('it is started again', () => starts() > 1)
  stop.abort()
  await Promise.all(processes.members.map((member) => member.kill()))
  await running
  t.same(faults.deaths, [])
  t.equal(starts(), 2)
})
