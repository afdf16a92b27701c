import { test } from 'tap'
import { runChaos } from '../../../src/verify/chaos/index.ts'
import { LocalCluster } from '../../../src/store/process/local-cluster/index.ts'
import { etcdMissing } from '../../harness/etcdctl.ts'
import { temporaryDir } from '../../harness/processes.ts'

const program = process.env['ETCD'] ?? 'etcd'
const skip = etcdMissing() ?? false
if (skip !== false) console.error(`JUDGES NOT TRIED ON ETCD: ${skip}`)

test(
  'the chaos checkers run against a real etcd and find only its known bug',
  { skip },
  async (t) => {
    const { judged, problems, watchedEvents } = await runChaos({
      seed: 6,
      seconds: 3,
      members: 3,
      clients: 3,
      kinds: [],
      other: {},
      dir: temporaryDir(t),
      keep: false,
      program,
    })
    // An old one does report progress ahead of events: etcd-io/etcd#15220.
    const others = problems.filter((problem) => !problem.startsWith('watchProgress: '))
    t.same(others, [])
    t.ok(watchedEvents > 0 && judged.leases > 0 && judged.locks > 0, JSON.stringify(judged))
    t.ok(judged['compared hashes'] > 0 && judged['seen revisions'] > 0 && judged.recoveries === 1)
  },
)

test('a local cluster reports the flag that made etcd fail at startup', { skip }, async (t) => {
  const options = { members: 1, program, flags: ['--no-such'] }
  const cluster = await LocalCluster.open(temporaryDir(t), options)
  await t.rejects(cluster.start(30_000), {
    message: /during startup: flag .* not defined: -no-such/,
  })
})
