import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { ConfigMap } from '../../../../src/kube/api/generated/core.ts'
import { ApiClient } from '../../../../src/kube/client/api-client.ts'
import { httpTransport } from '../../../../src/kube/client/http/http-transport.ts'
import { RemovedContainerLogs } from '../../../../src/kube/node/evidence/removed-container-logs.ts'
import { realClock } from '../../../../src/os/index.ts'
import { FILES, readPair } from '../../../../src/machines/layout/machine-dir.ts'
import { worldOf } from '../../../harness/api/world.ts'
import { IMAGE, writeImage } from '../../../harness/contents.ts'
import { connectTo } from '../../../harness/index.ts'
import { ManualClock } from '../../../harness/manual-clock.ts'
import { needsNodes } from '../../../harness/nodes.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { keelson } from '../../../harness/run-keelson.ts'
import { present } from '../../../harness/values.ts'
import { startWithClients } from '../../console/running-up.ts'
import { timeBetweenWrites } from '../../past/set-up.ts'
import { shell } from '../pod-box.ts'
import { openBox } from '../run-scenarios.ts'

const TEN_MINUTES_MS = 600_000

void test(
  "a node keeps a deleted pod's log for as long as the history has the pod",
  await needsNodes(),
  async (t) => {
    const flags = ['--runtime=containerd', '--members=1', '--nodes=1', '--no-console']
    const { dir, record, store } = await startWithClients(t, flags)
    await keelson(t, ['image', 'load', await writeImage(temporaryDir(t)), `--data-dir=${dir}`])
    const ending = new AbortController()
    t.teardown(() => ending.abort())
    const connection = await connectTo(record.kubeconfig, 'test', ending.signal)
    const box = await openBox(t, 'logs', connection)
    const machine = join(dir, 'machines', 'node-1')
    const folder = join(machine, 'lib/keelson/keelson-last-logs')
    const hasLogOf = (uid: string): boolean => readdirSync(folder).join().includes(uid)
    /** Resolves with the uid of a pod that has printed its name, and is gone. */
    const runAndDelete = async (name: string): Promise<string> => {
      const containers = [shell(`echo error in ${name}`, { image: IMAGE })]
      const { uid } = (await box.finish(name, { containers })).metadata
      await box.request('DELETE', `pods/${name}`)
      const isKept = async (): Promise<boolean> => hasLogOf(uid)
      await box.until(`the log of ${name} is kept`, () => isKept().catch(() => false), 100)
      return uid
    }

    const old = await runAndDelete('old')
    await timeBetweenWrites()
    const { metadata } = await box.create(ConfigMap, { metadata: { name: 'mark' } })
    await timeBetweenWrites()
    const recent = await runAndDelete('recent')
    await store.compact(Number(metadata.resourceVersion))

    // The agent's own round is ten minutes away, so this one runs with its rights, on its folder.
    const pair = present(await readPair(join(machine, FILES.client)))
    const credentials = { get: async () => pair }
    const transport = httpTransport({ ...connection.access, credentials })
    const api = new ApiClient({ transport, clock: realClock, name: 'test' })
    const clock = new ManualClock()
    const logs = new RemovedContainerLogs(worldOf(t, api, { clock }), folder)
    clock.advance(TEN_MINUTES_MS)
    await box.until('the round is over', () => clock.pending > 0, 100)

    t.equal(await logs.pathOf(old, 'main'), undefined, 'the log of a compacted pod is removed')
    t.ok(hasLogOf(recent), 'the other log stays')
    const why = ['why', 'pod/recent', '-n', box.namespace, `--kubeconfig=${record.kubeconfig}`]
    const isQuoted = async () => (await keelson(t, why)).out.includes('logged: error in recent')
    await box.until('why quotes it', isQuoted, 1000)
  },
)
