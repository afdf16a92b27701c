// A release as a node, which runs the release's own image.
import { join } from 'node:path'
import type { Test } from 'tap'
import { quote } from '../../../src/base/index.ts'
import { DISK_FLAGS, startHosts } from '../../harness/machines.ts'
import { until } from '../../harness/until.ts'

const PATIENCE_MS = 300_000
const MEMBER = [
  'server',
  '--listen-client-urls=http://0.0.0.0:2379',
  '--advertise-client-urls=http://store:2379',
]

export interface Release {
  /** The unpacked tarball. */
  readonly tree: string
  readonly archive: string
  readonly image: string
}

export async function runImageOnNode(t: Test, { tree, archive, image }: Release): Promise<void> {
  const host = await (await startHosts(t))('first')
  const { kubectl } = host
  const keelson = `PATH=${quote(host.bin)}:$PATH ${quote(join(tree, 'bin/keelson'))}`
  // The mount is the machine's own.
  await host.shell('for cc in $(which -a cc); do mount --bind /dev/null "$cc"; done; ! cc -v')
  // Without DNS, init skips its own try of pods, which other tests cover.
  await host.shell(`${keelson} init --install --no-dns ${quote(...DISK_FLAGS)}
    ${keelson} image load ${quote(archive)}`)
  t.match(await host.shell(`${keelson} image list`), 'keelson.internal/pause:')

  await kubectl('create namespace shop')
  await kubectl(`wait --for=create serviceaccount/default --timeout=${PATIENCE_MS}ms`)
  await kubectl(`run store --image=${image} -- ${MEMBER.join(' ')}`)
  await kubectl(`run up --image=${image} -- up --members=1 --json`)
  await kubectl(`wait --for=condition=Ready pod/store pod/up --timeout=${PATIENCE_MS}ms`)

  const address = await kubectl('get pod store -o jsonpath={.status.podIP}')
  const etcdctl = `etcdctl --endpoints=${address}:2379 --dial-timeout=60s --command-timeout=60s`
  const put = () => host.shell(`${etcdctl} put a b`).then(Boolean, () => false)
  await until('the member serves', put, PATIENCE_MS)
  t.equal(await host.shell(`${etcdctl} get a`), 'a\nb')
  t.match(await kubectl('exec store -- cat /proc/1/status'), /^Uid:\t65532\t/m)

  const hasNodes = async () => /"nodes":\["/.test(await kubectl('logs up'))
  await t.resolves(until('up serves', hasNodes, PATIENCE_MS), 'up has a simulated node')
}
