import { parseArgs } from 'node:util'
import { test, type Test } from 'tap'
import { grpcJsEngine } from '../../../src/rpc/grpc-js/index.ts'
import { goldenCases } from '../conformance/golden-case.ts'
import { runCase, type GoldenTarget } from '../conformance/golden-runner.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { temporaryDir } from '../../harness/processes.ts'

// Etcd's own replies, case by case, from a fresh single member over real gRPC. Against any other
// fresh server: `node test/e2e/basics/etcd-answers.test.ts --endpoint URL [--http URL] [--skip
// ID]` (etcd 3.4 must skip range/bad-sort-target: it panics there).

const { values } = parseArgs({
  options: {
    endpoint: { type: 'string' },
    http: { type: 'string' },
    skip: { type: 'string', multiple: true, default: [] },
  },
  strict: false,
})

const { endpoint, http = endpoint } = values
if (typeof endpoint === 'string' && typeof http === 'string') {
  test(`${endpoint} returns etcd's recorded responses`, (t) =>
    runAll(t, { client: endpoint, http }))
} else {
  for (const flag of ['--rpc-engine=http2', '--rpc-engine=grpc-js']) {
    test(`a fresh member returns etcd's recorded responses (${flag})`, async (t) => {
      const flags = [flag, '--bcrypt-cost=4']
      const { url } = await startLoneMember(
        t,
        'keelson',
        temporaryDir(t),
        await freeAddress(),
        flags,
      )
      await runAll(t, { client: url, http: url })
    })
  }
}

async function runAll(t: Test, { client, http }: { client: string; http: string }) {
  const channel = grpcJsEngine.connect(client)
  const target: GoldenTarget = { channel, http, tokens: new Map() }
  const groups = new Map<string, { passed: number; expected: number }>()
  try {
    for (const golden of goldenCases()) {
      if ([values.skip].flat().includes(golden.id)) continue
      const wrong = await runCase(target, golden)
      if (golden.withheld === true || golden.reference_defect !== undefined) continue
      t.equal(wrong, undefined, golden.id)
      const [name = ''] = golden.id.split('/')
      const { passed, expected } = groups.get(name) ?? { passed: 0, expected: 0 }
      const more = wrong === undefined ? 1 : 0
      groups.set(name, { passed: passed + more, expected: expected + 1 })
    }
  } finally {
    channel.close()
  }
  const counts = [...groups].map(([name, { passed, expected }]) => `${name} ${passed}/${expected}`)
  t.comment(counts.join(', '))
}
