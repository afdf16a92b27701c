import { test } from 'tap'
import type { MemberDataDisk } from '../../../src/base/index.ts'
import { readChecksummed } from '../../../src/store/member/disk/checksummed-file.ts'
import { readVoteFile } from '../../../src/store/member/disk/vote-file.ts'
import { SimulatedStore } from './simulated-store.ts'

/** The log is so small that whoever was away for a moment is sent a state. */
const OPTIONS = { settings: { mendsDisk: true }, snapshotCount: 20, snapshotCatchupEntries: 5 }
const FILES = ['member.json', 'member.json.copy', 'CURRENT', 'CURRENT.copy', 'promises']
/** Of the scrub, with its rest. */
const ROUND_MS = 620_000

/** A cluster whose m2 has been sent a state, and so has all of the files. */
async function withAllFiles(
  throughDisk = (disk: MemberDataDisk): MemberDataDisk => disk,
): Promise<SimulatedStore> {
  const rig = new SimulatedStore(1, { ...OPTIONS, throughDisk })
  await rig.led()
  rig.crash('m2')
  await rig.led()
  await rig.putAll('m1', 60)
  rig.restart('m2')
  await rig.up('m2')
  await rig.led()
  await rig.world.runFor(1000)
  return rig
}

/** Lets time pass; answers all that was said of files in it. */
async function saidWithin({ world }: SimulatedStore, ms: number): Promise<readonly string[]> {
  const said = new Set<string>()
  for (let passed = 0; passed < ms; passed += 1000) {
    await world.runFor(1000)
    for (const line of world.trace.recent(1000))
      if (/ a (metadata )?file/.test(line)) said.add(line)
  }
  return [...said]
}

const named = (lines: readonly string[]) => lines.map((line) => /"file":"(.*?)"/.exec(line)?.[1])

test('the scrub reports zeroed or missing metadata files and rewrites them', async (t) => {
  const rig = await withAllFiles()
  const { disk } = rig.cluster.process('m2')
  const read = () => rig.world.settle(Promise.all(FILES.map((file) => disk.readFile(file))))
  const member = rig.member('m2')
  const whole = await read()
  for (const file of ['member.json', 'CURRENT.copy']) disk.lose(file)
  for (const file of ['member.json.copy', 'promises']) {
    await rig.world.settle(disk.writeFile(file, new Uint8Array(60)))
  }
  t.strictSame(
    named(await saidWithin(rig, ROUND_MS)),
    FILES.filter((file) => file !== 'CURRENT'),
    'and nothing of the others, who never had a CURRENT',
  )
  t.strictSame(await read(), whole)
  t.equal(rig.member('m2'), member, 'it has gone on')
  t.equal((await rig.world.settle(readVoteFile(disk)))?.term, member.term())
})

test('rewriting CURRENT during a snapshot install never names the old state', async (t) => {
  for (const heldFor of ['the scrub', 'the install']) {
    // The next write of the second copy waits until it is let go.
    const held: (() => void)[] = []
    let isHolding = false
    const rig = await withAllFiles((disk) => {
      const writeFile: MemberDataDisk['writeFile'] = async (path, bytes) => {
        if (isHolding && path === 'CURRENT.copy') {
          isHolding = false
          await new Promise<void>((resolve) => held.push(resolve))
        }
        return disk.writeFile(path, bytes)
      }
      return new Proxy(disk, {
        get: (_, name: keyof MemberDataDisk) =>
          name === 'writeFile' ? writeFile : disk[name].bind(disk),
      })
    })
    const { snapshots } = rig.member('m2')
    rig.world.partition([['m2'], ['m1', 'm3']])
    // Until the links have broken: else they would bring the entries late.
    await rig.world.runFor(30_000)
    await rig.putAll('m1', 60)
    isHolding = true
    const rewrites = heldFor === 'the scrub' ? [snapshots.rewriteCurrent()] : []
    rig.world.heal()
    await rig.world.runUntil(() => snapshots.applying && held.length > 0, 30_000)
    if (heldFor === 'the install') rewrites.push(snapshots.rewriteCurrent())
    await rig.world.runFor(200)
    for (const letGo of held) letGo()
    await rig.world.settle(Promise.all(rewrites))
    t.strictSame(await rig.faults('m2'), [])
    const { disk } = rig.cluster.process('m2')
    for (const file of ['CURRENT', 'CURRENT.copy']) {
      const found = await rig.world.settle(readChecksummed(disk, file))
      t.match(found?.line, /^state-3 /, `${heldFor} is slow: ${file}`)
    }
  }
})

test('a member reports and restores a missing metadata file; a new one is silent', async (t) => {
  t.strictSame(await saidWithin(new SimulatedStore(1, OPTIONS), 3000), [], 'new members')
  for (const file of FILES) {
    const rig = await withAllFiles()
    for (const name of ['m1', 'm2']) rig.crash(name)
    const { disk } = rig.cluster.process('m2')
    disk.lose(file)
    for (const name of ['m1', 'm2']) rig.restart(name)
    const said = await saidWithin(rig, 3000)
    t.strictSame(named(said), [file])
    t.match(said[0], 'm2 warn: a metadata file is missing')
    t.ok(await rig.world.settle(disk.exists(file)))
  }
})
