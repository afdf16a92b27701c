import { test, type Test } from 'tap'
import { equalBytes } from '../../../src/base/index.ts'
import { method } from '../../../src/proto/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import type { RpcChannel } from '../../../src/rpc/index.ts'
import { noise } from '../../store/member/disk/fixture.ts'
import { freeAddresses, type MemberAddress } from '../../harness/store/address.ts'
import { launchLoneMember } from '../../harness/store/lone-member.ts'
import { temporaryDir } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { eventually } from '../../harness/until.ts'
import { bytes } from '../../harness/values.ts'
import { LAST_RELEASE, mainOf, needsRelease } from '../promises/releases.ts'

const OLD = mainOf(LAST_RELEASE)
/** A member that misses one round of puts needs a snapshot. */
const SHORT_LOG = ['--snapshot-count=10', '--snapshot-catchup-entries=2']
const ROUND = 40
const SIZES = [100, 3_000, 9_000, 70_000, 400_000]
const SOURCE = noise(500_000, 1)

/** One member, which is started with either version. */
class Member {
  readonly dataDir: string
  readonly channel: RpcChannel
  program: Program | undefined
  readonly #t: Test
  readonly #place: MemberAddress

  constructor(t: Test, place: MemberAddress) {
    this.#t = t
    this.#place = place
    this.dataDir = temporaryDir(t)
    this.channel = http2Engine.connect(place.url)
    t.teardown(() => this.channel.close())
  }

  launch(kind: string): Program {
    this.program = launchLoneMember(this.#t, kind, this.dataDir, this.#place, SHORT_LOG)
    return this.program
  }

  async start(kind: string): Promise<void> {
    await this.launch(kind).says('ready to serve client requests')
  }

  async kill(): Promise<void> {
    await this.program?.end('SIGKILL')
  }
}

test(
  `members of ${LAST_RELEASE} and new ones exchange snapshots`,
  needsRelease(LAST_RELEASE),
  async (t) => {
    const places = await freeAddresses(['a', 'b', 'c'])
    const members = places.map((place) => new Member(t, place))
    const [a, b, c] = members as [Member, Member, Member]
    const written: Uint8Array[] = []
    const write = async (through: Member): Promise<void> => {
      for (let count = 0; count < ROUND; count++) {
        const at = written.length
        const value = SOURCE.subarray(at, at + (SIZES[at % SIZES.length] ?? 0))
        const put = { key: bytes(`k${at}`), value }
        await eventually('a member answers', () =>
          through.channel.unary(method('etcdserverpb.KV', 'Put'), put),
        )
        written.push(value)
      }
    }
    const check = async (when: string): Promise<void> => {
      const found = await Promise.all(members.map((member) => contentOf(member, written)))
      t.match(
        found,
        members.map(() => ({ wrong: 0, hash: found[0]?.hash })),
        when,
      )
    }
    await Promise.all(members.map((member) => member.start(OLD)))
    await write(a)

    await a.kill()
    await write(b)
    await a.start('keelson')
    await a.program?.says('applied snapshot')
    await check('a new member has taken the snapshot of an old one')

    await b.kill()
    await b.start('keelson')
    await write(c)
    await check('a new member continues the data of the old version')

    await c.kill()
    await write(a)
    await c.start(OLD)
    await c.program?.says('applied snapshot')
    await check('an old member has taken the snapshot of a new one')

    await c.kill()
    await c.start('keelson')
    await write(c)
    await Promise.all(members.map((member) => member.kill()))
    await Promise.all(members.map((member) => member.start('keelson')))
    await check('all are upgraded, and have survived a crash')
  },
)

/** How many values a member reads wrongly, and the hash of its history. */
async function contentOf(
  { channel }: Member,
  written: readonly Uint8Array[],
): Promise<{ readonly wrong: number; readonly hash: number }> {
  let wrong = 0
  for (const [at, value] of written.entries()) {
    const get = () => channel.unary(method('etcdserverpb.KV', 'Range'), { key: bytes(`k${at}`) })
    const [found] = (await eventually('a member answers', get)).kvs
    if (found === undefined || !equalBytes(found.value, value)) wrong += 1
  }
  const { hash } = await channel.unary(method('etcdserverpb.Maintenance', 'HashKV'), {})
  return { wrong, hash }
}
