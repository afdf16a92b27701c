// The long benchmarks of a store under a control plane, at a small size.
import { test } from 'tap'
import { connect } from '../../../src/client/index.ts'
import { measureUnder, UNDER_CASES } from '../../bench/cluster/under-kubernetes.ts'
import { cpuMs, keelson, upstreamVersion } from '../../harness/index.ts'
import { RunningCluster } from '../../harness/store/running-cluster.ts'
import { onSlowHost } from '../../bench/slow-host.ts'

const noKubernetes = upstreamVersion() === undefined && 'Kubernetes is not on PATH: run .ci/tools'
const noRoot = process.getuid?.() !== 0 && 'it needs root'

void test(
  "the benchmark under Kubernetes measures only the store's CPU, memory and writes",
  { skip: noKubernetes },
  async (t) => {
    const [figures] = (await measureUnder(keelson(), UNDER_CASES.slice(0, 1), () => {}, 5)).values()
    const { cpuSeconds = 0, rss = 0, writtenMb = 0 } = figures ?? {}
    t.ok(cpuSeconds > 0 && rss > 40 && rss < 200, `${cpuSeconds} s, ${rss} MB`)
    t.ok(writtenMb > 0 && writtenMb < 100, `${writtenMb} MB written`)
  },
)

void test(
  "the benchmark's simulated slow host limits CPU and delays each disk sync",
  { skip: noRoot },
  (t) =>
    onSlowHost(keelson(), async (slowed) => {
      const launched = performance.now()
      const cluster = await RunningCluster.start(slowed, 1)
      t.ok(cpuMs(cluster.pids) < 0.3 * (performance.now() - launched))
      const client = connect({ endpoints: cluster.members.map(({ url }) => url) })
      for (const bytes of [1, 1, 50_000, 50_000, 50_000]) {
        const began = performance.now()
        await client.put('key', Buffer.alloc(bytes))
        t.ok(performance.now() - began >= 50, `a put of ${bytes} bytes`)
      }
      client.close()
      await cluster.stop()
    }),
)
