// The console in Chromium, on the objects of a replicated volume that real nodes keep.
import { test } from 'tap'
import { kubectlWith, PATIENCE_MS, writeNonRootImage } from '../../harness/contents.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { present } from '../../harness/values.ts'
import { card, launchBrowser, runScenario } from '../console/browser/run-scenario.ts'
import { startWithClients } from '../console/running-up.ts'
import { statefulSet } from '../restores/shop.ts'

const WAIT = `--timeout=${PATIENCE_MS}ms`

void test(
  "the console shows where a replicated volume's files and copy are",
  await needsNodes('btrfs', 'chromium'),
  async (t) => {
    const flags = ['--runtime=containerd', '--members=1', '--nodes=2']
    const [browser, up] = await Promise.all([launchBrowser(t), startWithClients(t, flags)])
    const run = async (...args: readonly string[]): Promise<void> => {
      const { code, err } = await keelson(t, [...args, `--data-dir=${up.dir}`])
      if (code !== 0) throw new Error(err)
    }
    const kubectl = kubectlWith(t, [`--kubeconfig=${up.record.kubeconfig}`])
    await run('image', 'load', await writeNonRootImage(temporaryDir(t)))
    await kubectl('create namespace shop')
    await kubectl('create -f -', statefulSet('db', 'replicated'))
    await kubectl(`wait pod/db-0 --for=create ${WAIT}`)
    await kubectl(`wait pod/db-0 --for=condition=Ready ${WAIT}`)
    const primary = await kubectl('get pod/db-0 -o=jsonpath={.spec.nodeName}')
    const replica = primary === 'node-1' ? 'node-2' : 'node-1'

    await runScenario(t, present(browser), up, async ({ page, signIn }) => {
      const shows = async (files: string, copy: string, status: string): Promise<void> => {
        const where = card(page, 'Where the data is')
        await where.getByRole('row', { name: new RegExp(`^Files ${files}`) }).waitFor()
        await where.getByRole('row', { name: new RegExp(`^Copy ${copy} ${status}`) }).waitFor()
        t.pass(await where.innerText())
      }
      await signIn('/volumes')
      await page.getByRole('combobox', { name: 'Namespace' }).selectOption('shop')
      const name = new RegExp(`^data-db-0 shop Bound .*replicated ${primary} ${replica} Current`)
      await page.getByRole('row', { name }).getByRole('link', { name: 'data-db-0' }).click()
      await shows(primary, replica, 'Current')

      await run('volume', 'move', 'shop/data-db-0', `--to=${replica}`)
      await shows(replica, primary, 'Current')
      await page.getByRole('link', { name: /pvc-/ }).first().click()
      await page.getByRole('heading', { name: /pvc-/ }).waitFor()
      await shows(replica, primary, 'Current')

      await run('cluster', 'kill', primary)
      await shows(replica, primary, '(?!Current)\\w')
    })
  },
)
