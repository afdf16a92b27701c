import { test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { readHistory } from '../../../src/store/state/mvcc/index.ts'
import { codec } from '../../../src/proto/index.ts'
import { joinReply, wireEvents } from '../../../src/store/server/services/watch/events.ts'
import { fragments } from '../../../src/store/server/services/watch/fragments.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { HubWorld, write } from '../state/mvcc/watch-fixture.ts'

const replyCodec = codec('etcdserverpb.WatchResponse')

test("a watch reply joined from encoded events has the same bytes as the codec's", (t) => {
  for (const seed of seedsOf(t, 20)) {
    const random = seededRandom(seed)
    const { store } = new HubWorld()
    // Short ones share a room, and one of the long ones has more than that.
    const puts = Array.from({ length: 1001 + random.below(3000) }, (_, at) => ({
      type: 'put' as const,
      key: `k${at}`,
      value: 'v'.repeat(random.below(1000) === 0 ? 70_000 : random.below(200)),
    }))
    write(store, ...puts)
    write(store, { type: 'delete', key: 'k', end: 'l' })
    const { revisions } = readHistory(store, 2, { revisionsMax: 2, bytesMax: Infinity })
    const batch = { revision: 3, events: revisions.flatMap(({ events }) => events) }
    let events = wireEvents(batch, true)
    while (events === undefined) events = wireEvents(batch, true)
    const whole = { header: { revision: 3 }, watchId: 5, events }
    const others = [whole, ...fragments(whole, 20_000)].filter(
      (part) => Buffer.compare(joinReply(part), replyCodec.encode(part)) !== 0,
    )
    t.equal(others.length, 0, `seed ${seed}`)
  }
  t.end()
})
