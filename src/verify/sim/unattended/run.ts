// Lives of stores that only a supervisor looks after. Unlike the other simulations, their faults
// need not leave a majority intact.
import { errorText, seededRandom, type Random } from '../../../base/index.ts'
import { between, chance, pick } from '../draw.ts'
import type { ModelSeedResult } from '../model-command.ts'
import { createWorld, type SimWorld } from '../sim-world.ts'
import { judgeBackups } from './backup-judge.ts'
import { CopyJudge, markOf } from './copy-judge.ts'
import { judgeService } from './service-judge.ts'
import { SimSite, type SimPlace } from './sim-site.ts'
import { STEPS, write, type SiteLife, type StepName } from './steps.ts'

const STEPS_MAX = 8
const WRITE_MS = 300
/** Long enough for restarts, two failed elections, and a comparison of the members' data. */
const SETTLE_MS = 12_000
const START_MS = 3_000

/** A step is drawn as often as it is listed. */
const LIKELY: readonly StepName[] = [
  ...(Object.keys(STEPS) as StepName[]),
  'loseDisks',
  'loseDisks',
  'setDisksBack',
  'setDisksBack',
  'rejoin',
]

/** Runs one seed. Its problem is the first rule that was broken, or an error of a member. */
export async function runUnattendedSeed(seed: number): Promise<ModelSeedResult> {
  const world = createWorld(seed)
  const problem = await live(world).then(([first]) => first, errorText)
  const trace = world.trace.recent(Infinity)
  return { seed, problem: problem && `seed ${seed}: ${problem}`, trace }
}

async function live(world: SimWorld): Promise<readonly string[]> {
  const random = seededRandom(world.seed)
  const copies = new CopyJudge()
  const lives = drawSites(world, random, copies)
  const user = world.addMember('user')
  user.start(() => {})
  for (const life of lives) {
    if (chance(random, 0.2)) await world.settle(life.site.restore(), undefined, 'a restore')
    for (const machine of life.site.machines) life.site.turnOn(machine)
    keepWriting(life)
  }
  await world.runFor(START_MS)
  for (const life of lives) {
    for (let added = pick(random, [0, 0, 2]); added > 0; added--) {
      await STEPS.grow(life)
      await world.runFor(START_MS)
    }
    await STEPS.copyDisks(life)
  }
  await world.runFor(random.below(START_MS))
  const violations: string[] = []
  const judge = async (round: number): Promise<void> => {
    world.heal()
    await world.runFor(SETTLE_MS)
    for (const { site, hasChangedMembers, hasLostData } of lives) {
      const verdict = await world.settle(
        judgeService(site, user.host, round),
        undefined,
        `the requests to the site ${site.options.name}`,
      )
      violations.push(...verdict.violations, ...(await judgeBackups(site)))
      const isWhole = hasChangedMembers || verdict.servingCount === site.machines.length
      if (!hasLostData && (!isWhole || verdict.isReported || site.hasYielded)) {
        violations.push(
          `site ${site.options.name} has lost no data, but fails or reports two stores`,
        )
      }
    }
    copies.check()
  }
  const steps = between(random, 2, STEPS_MAX)
  for (let step = 1; step <= steps && violations.length + copies.violations.length === 0; step++) {
    const life = pick(random, lives)
    const name = pick(random, LIKELY)
    world.note(`step at site ${life.site.options.name}: ${name}`)
    await STEPS[name](life)
    await world.runFor(random.below(pick(random, [200, 4_000])))
    if (step === steps || chance(random, 0.2)) await judge(step)
  }
  return [...copies.violations, ...violations]
}

/** One site, or two that share a backup place, and often their flags too. */
function drawSites(world: SimWorld, random: Random, copies: CopyJudge): readonly SiteLife[] {
  const place: SimPlace = { files: new Map(), isReachable: true }
  const names = chance(random, 0.15) ? ['a', 'b'] : ['a']
  const hasBackups = names.length > 1 || chance(random, 0.3)
  const founders = pick(random, names.length > 1 ? [1, 1, 3] : [1, 1, 2, 3, 3, 3, 3, 5])
  copies.places.push(place)
  // Otherwise the later of two stores with the same flags would not be founded.
  place.isReachable = names.length === 1
  world.clock.after(START_MS, () => (place.isReachable = true))
  return names.map((name) => {
    const backups = { keep: between(random, 1, 3), savesChanges: chance(random, 0.5) }
    const site = new SimSite(world, {
      name,
      founders,
      token: chance(random, 0.8) ? 'etcd-cluster' : name,
      backups: hasBackups ? backups : undefined,
      place,
      aroundCrash: (crash) => copies.around(crash),
    })
    copies.sites.push(site)
    return {
      world,
      random,
      site,
      copies,
      images: new Map(),
      hasLostData: false,
      hasChangedMembers: false,
    }
  })
}

/** Some stores are busy, and some get a write only now and then. */
function keepWriting(life: SiteLife): void {
  const { copies, random, site, world } = life
  const gapMs = pick(random, [1, 1, 10]) * 2 * WRITE_MS
  const next = (number: number): void => {
    const mark = markOf(site.options.name, number)
    write(life, mark, () => copies.acknowledged(mark))
    world.clock.after(random.below(gapMs), () => next(number + 1))
  }
  next(1)
}
