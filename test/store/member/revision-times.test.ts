import { test } from 'tap'
import type { SimMemberClusterOptions } from '../../../src/verify/sim/index.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { present } from '../../harness/values.ts'
import { SimulatedStore } from './simulated-store.ts'

const HOUR_MS = 3_600_000
const JUMPS = { ahead: HOUR_MS, back: -HOUR_MS }

/** A simulated cluster that knows when each of its revisions was really written. */
class TimedStore extends SimulatedStore {
  readonly #written = new Map<number, number>()

  /** Writes through each running member, with pauses that are longer than the allowed error. */
  async write(): Promise<void> {
    await this.led()
    for (const name of this.running) {
      await this.putAll(name, 1, 1)
      this.#written.set(this.revision, this.world.clock.wallTime())
      await this.world.runFor(1500)
    }
  }

  get running(): readonly string[] {
    return this.cluster.names.filter((name) => this.cluster.member(name) !== undefined)
  }

  get leader(): string {
    return present(this.cluster.leader())
  }

  get follower(): string {
    return present(this.running.find((name) => name !== this.leader))
  }

  jump(name: string, milliseconds: number): void {
    this.cluster.process(name).time.jumpWall(milliseconds)
  }

  /** Crashes leaders until this member leads. */
  async elect(name: string): Promise<void> {
    for (await this.led(); this.leader !== name; await this.led()) {
      const { leader } = this
      this.crash(leader)
      await this.led()
      this.restart(leader)
      await this.up(leader)
    }
  }

  /** Each revision whose time is missing on a running member, or wrong by over a second. */
  wrongTimes(): readonly string[] {
    return this.running.flatMap((name) =>
      [...this.#written].flatMap(([revision, real]) => {
        const run = this.member(name).store.stamps.runOf(revision)
        const error = run === undefined || run.isUpperBound ? NaN : run.time - real
        return Math.abs(error) <= 1000 ? [] : [`${name}: revision ${revision} is ${error} ms off`]
      }),
    )
  }
}

function scenario(
  title: string,
  steps: (rig: TimedStore) => Promise<void>,
  options: Partial<SimMemberClusterOptions> = {},
): void {
  void test(title, async (t) => {
    for (const seed of seedsOf(t, 3)) {
      const rig = new TimedStore(seed, options)
      await rig.write()
      await steps(rig)
      await rig.write()
      t.strictSame(rig.wrongTimes(), [], `seed ${seed}`)
    }
  })
}

for (const [direction, jump] of Object.entries(JUMPS)) {
  for (const members of [2, 3]) {
    scenario(
      `times stay right if the clock of the leader of ${members} jumps ${direction} and returns`,
      async (rig) => {
        const { leader } = rig
        rig.jump(leader, jump)
        await rig.write()
        await rig.world.runFor(60_000)
        await rig.write()
        rig.jump(leader, -jump)
      },
      { members },
    )
  }

  scenario(`times stay right if the leader dies while a clock is set ${direction}`, async (rig) => {
    rig.jump(rig.follower, jump)
    await rig.world.runFor(60_000)
    rig.crash(rig.leader)
    await rig.write()
    await rig.world.runFor(60_000)
  })

  scenario(
    `times stay right if a member starts with its clock ${direction}, and leads`,
    async (rig) => {
      const { follower } = rig
      rig.crash(follower)
      rig.jump(follower, jump)
      rig.restart(follower)
      await rig.up(follower)
      await rig.write()
      await rig.elect(follower)
    },
  )

  scenario(`times stay right if one clock after the other jumps ${direction}`, async (rig) => {
    const { follower, leader } = rig
    rig.jump(follower, jump)
    await rig.world.runFor(31_000)
    rig.jump(follower, -jump)
    rig.jump(leader, jump)
  })
}

scenario('times stay right if all members start at once, and one clock is ahead', async (rig) => {
  for (const wrong of rig.cluster.names) {
    for (const name of rig.cluster.names) rig.crash(name)
    rig.jump(wrong, HOUR_MS)
    for (const name of rig.cluster.names) rig.restart(name)
    for (const name of rig.cluster.names) await rig.up(name)
    await rig.write()
    rig.jump(wrong, -HOUR_MS)
  }
})

scenario("times stay right while the leader's wall clock stands", async (rig) => {
  rig.cluster.process(rig.leader).time.holdWall()
})

scenario(
  'a member that catches up by a snapshot gets the times with it',
  async (rig) => {
    const { follower, leader } = rig
    rig.crash(follower)
    await rig.write()
    await rig.putAll(leader, 600, 1)
    rig.restart(follower)
    await rig.up(follower)
  },
  { snapshotCount: 20, snapshotCatchupEntries: 5 },
)

scenario(
  'a member that is rebuilt from its peers gets the times back',
  async (rig) => {
    const { follower } = rig
    const before = rig.member(follower)
    const { trail } = before.store
    trail.restore({ end: { ...present(trail.marks.at(-1)), sum: 1 }, ends: [] })
    await rig.world.runUntil(() => (rig.cluster.member(follower) ?? before) !== before, 60_000)
  },
  { settings: { mendsDisk: true } },
)

void test("a single member's times stand still while its clock is set back", async (t) => {
  const rig = new TimedStore(1, { members: 1 })
  const newest = () => rig.member('m1').store.stamps.newest?.time
  await rig.write()
  rig.jump('m1', -HOUR_MS)
  await rig.write()
  const before = newest()
  await rig.write()
  t.equal(newest(), before)
  rig.jump('m1', HOUR_MS)
  await rig.write()
  t.match(rig.wrongTimes(), { length: 2 }, 'and are right again once the clock is')
})
