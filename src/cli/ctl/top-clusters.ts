import { method, type Member, type MemberListResponse } from '../../proto/index.ts'
import { readMetrics } from './metrics.ts'
import type { Session } from './session.ts'
import { askStatus } from './commands/status.ts'
import { topScreen, writeRate, type MemberSample, type Sample } from './output/top-screen.ts'

const listMethod = method('etcdserverpb.Cluster', 'MemberList')

/** Who does not answer for so long counts as silent: the others are still worth seeing. */
const ANSWER_MS = 1000
/** So many rates stand side by side in the chart. */
const CHARTED = 60

/** One cluster from moment to moment. */
interface Course {
  /** As it was last told: members that are all silent since are still there to be seen. */
  members: readonly Member[]
  before?: Sample
  readonly writes: number[]
}

/** The clusters that the endpoints belong to. */
export class TopClusters {
  readonly #ctl: Session
  /** By id. */
  readonly #courses = new Map<bigint, Course>()
  /** Once for all looks: they may come from DNS. */
  #endpoints: readonly string[] | undefined

  constructor(ctl: Session) {
    this.#ctl = ctl
  }

  /** What to show of the time since the last look; nothing at the first. */
  async look(): Promise<readonly string[]> {
    this.#endpoints ??= await this.#ctl.endpoints()
    const lists = this.#endpoints.map((endpoint) => this.#listAt(endpoint))
    const told = await Promise.allSettled(lists)
    for (const each of told) if (each.status === 'fulfilled') this.#learn(each.value)
    const silent = told.find((each) => each.status === 'rejected')
    if (silent !== undefined && this.#courses.size === 0) throw silent.reason as Error
    const courses = [...this.#courses]
    const screens = await Promise.all(courses.map(([, course]) => this.#lookAt(course)))
    if (courses.length === 1) return screens.flat()
    return courses.flatMap(([id], at) => [`cluster ${id.toString(16)}`, ...(screens[at] ?? []), ''])
  }

  async #listAt(endpoint: string): Promise<MemberListResponse> {
    const { client, urlOf } = await this.#ctl.connection()
    const ways = { endpoint: urlOf(endpoint), kind: 'read', timeoutMs: ANSWER_MS } as const
    // A cluster without a leader is worth looking at, too.
    return client.call(listMethod, { linearizable: false }, ways)
  }

  #learn({ header, members }: MemberListResponse): void {
    const id = header?.clusterId ?? 0n
    const course = this.#courses.get(id)
    if (course === undefined) this.#courses.set(id, { members, writes: [] })
    else course.members = members
  }

  async #lookAt(course: Course): Promise<readonly string[]> {
    const atMs = this.#ctl.world.clock.now()
    const members = course.members.toSorted((one, other) => one.name.localeCompare(other.name))
    const now = { atMs, members: await Promise.all(members.map((each) => this.#ask(each))) }
    const { before, writes } = course
    course.before = now
    if (before === undefined) return []
    writes.push(writeRate(before, now))
    return topScreen(before, now, writes.slice(-CHARTED), this.#ctl.io.colors)
  }

  async #ask({ clientURLs, name }: Member): Promise<MemberSample> {
    const { clock } = this.#ctl.world
    const [url = ''] = clientURLs
    const begin = clock.now()
    const { status } = await askStatus(this.#ctl, url, { timeoutMs: ANSWER_MS })
    const answerMs = clock.now() - begin
    const { tls } = await this.#ctl.connection()
    const metrics =
      status === undefined ? '' : await readMetrics(url, tls, ANSWER_MS).catch(() => '')
    return { name: name || '(not started)', status, answerMs, metrics }
  }
}
