// A machine that a release's `keelson init` set up goes on with today's. 0.1.0 had no `init`.
import { copyFileSync, cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { CNI_CONF_DIR } from '../../../src/local/up/lan/containerd-config.ts'
import { NamespaceLan } from '../../../src/local/up/lan/namespace-lan.ts'
import { removeLanDir } from '../../../src/local/up/lan/leftovers.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { MAIN, temporaryDir } from '../../harness/processes.ts'
import { Program } from '../../harness/program.ts'
import {
  awaitBackup,
  checkObjects,
  checkRestore,
  checkToken,
  checkVolume,
  IMAGE,
  kubectlWith,
  PATIENCE_MS,
  writeImage,
  writeObjects,
  writeVolume,
} from '../../harness/contents.ts'
import { mainOf, needsRelease } from './releases.ts'

const FLAGS = [
  `--cni-conf-dir=${CNI_CONF_DIR}`,
  '--eviction-hard=memory.available<10Mi',
  '--image-gc-high-threshold=100',
  '--no-cgroups',
  '--server-flag=--addons=*',
  '--server-flag=--backup-to=/var/lib/backups',
  '--server-flag=--backup-schedule=5s',
  '--server-flag=--backup-keys=true',
]

const skip = needsRelease('0.2.0').skip || (await needsNodes()).skip

void test(
  "a machine set up by 0.2.0's init keeps its node, volume and backups",
  { skip },
  async (t) => {
    const dir = join(temporaryDir(t), 'lan')
    const lan = await NamespaceLan.start({ dir, isOffline: true })
    t.teardown(() => lan.stop().then(() => removeLanDir(dir)))
    const machine = await lan.addMachine({
      name: 'first',
      index: 1,
      sandboxImage: IMAGE,
      services: {},
    })
    // The program ends with the machine.
    const init = (main: string): Promise<void> => {
      const [program = '', ...args] = [...machine.enter(), process.execPath, main, 'init', ...FLAGS]
      return new Program(program, args, { cwd: '/' }).says('objects are ready', PATIENCE_MS)
    }

    await init(mainOf('0.2.0'))
    const config = readFileSync(join(machine.dir, 'containerd.toml'), 'utf8')
    const [, snapshotter] = /^snapshotter = "(\w+)"/m.exec(config) ?? []
    const image = await writeImage(machine.dir, 'plain')
    await machine.run([
      'ctr',
      '-n=k8s.io',
      'images',
      'import',
      `--snapshotter=${snapshotter}`,
      image,
    ])
    const kubeconfig = join(machine.dir, 'copied.kubeconfig')
    copyFileSync(join(machine.dir, 'lib/keelson/machine/admin.kubeconfig'), kubeconfig)
    const inMachine = () => kubectlWith(t, [`--kubeconfig=${kubeconfig}`], machine.enter())
    const written = await writeObjects(inMachine())
    await writeVolume(inMachine())
    const nodeUid = await inMachine()('get node/first -o=jsonpath={.metadata.uid}')
    const backups = join(machine.dir, 'lib/backups')
    await awaitBackup(backups, written)
    await machine.restart()
    const oldBackups = join(temporaryDir(t), 'backups')
    cpSync(backups, oldBackups, { recursive: true })

    await init(MAIN)
    const kubectl = inMachine()
    await checkObjects(t, kubectl, written)
    await checkToken(t, kubectl, written)
    await checkVolume(t, kubectl)
    t.equal(
      await kubectl('get nodes -o=jsonpath={.items[*].metadata.uid}'),
      nodeUid,
      'the same node',
    )
    t.match(await machine.run([process.execPath, MAIN, 'token', 'create']), /^keelson join https:/)
    await machine.kill()
    await checkToken(t, await checkRestore(t, oldBackups, written), written)
  },
)
