// The manual's pages about apps print what they show, on two real nodes. Local images stand in for
// those of Docker Hub.
import { symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'tap'
import { findProgram } from '../../../src/os/index.ts'
import { writeLocalImage } from '../../../src/verify/workloads/local-image.ts'
import { PROXY_STAND_IN } from '../addons/proxy-image.ts'
import { moveToStandInHost } from '../machines/stand-in-host.ts'
import { MAIN, startProgram, temporaryDir } from '../../harness/processes.ts'
import { startUp } from '../../harness/up.ts'
import { examplesOf, readerOf, type Shell } from '../../docs/examples.ts'

const PAGES = [
  'docs/cluster/concepts/api-principles.md',
  'docs/cluster/use-a-volume.md',
  'docs/cluster/replicate-a-volume.md',
  'docs/cluster/publish-an-app.md',
  'docs/cluster/restrict-traffic.md',
  'docs/cluster/autoscale.md',
]
const ALIAS = `alias keelson="'${process.execPath}' '${MAIN}'"`
const timeout = 900_000

const missing = ['kubectl', 'curl', 'haproxy', 'btrfs', 'rsync'].find((name) => !findProgram(name))
const skip = missing ? `${missing} is not installed` : await moveToStandInHost()

void test(
  'the commands in the docs about apps print what the pages show',
  { skip, timeout },
  async (t) => {
    const cwd = temporaryDir(t)
    symlinkSync(resolve('examples'), join(cwd, 'examples'))
    const flags = ['--members=1', '--nodes=2', '--runtime=containerd']
    const dir = join(cwd, 'data')
    const up = await startUp(t, dir, flags)
    const env = { ...process.env, HOME: cwd, KUBECONFIG: up.kubeconfig, no_proxy: '*' }
    const shell: Shell = async (script) => {
      const program = startProgram(t, 'sh', ['-c', `${ALIAS}\n${script}`], { cwd, env })
      const { code } = await program.exited
      return { code, stdout: program.stdout }
    }
    for (const image of [{ name: 'busybox:stable' }, PROXY_STAND_IN]) {
      await writeLocalImage(join(cwd, 'image.oci'), image)
      t.has(
        await shell('keelson image load --data-dir=data image.oci', ''),
        { code: 0 },
        image.name,
      )
    }
    for (const page of PAGES) {
      await t.test(`the examples of ${page} work as written`, { timeout }, (t) =>
        readerOf(t, shell)(examplesOf(page)),
      )
    }
    await up.program.end('SIGTERM')
  },
)
