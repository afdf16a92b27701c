// Failures from public threads, each written as manifests without knowledge of `why`. Scripts stand
// in for the programs. A file's comments have the question, the stated cause, and what `why` says.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { reportLines } from '../../../../src/kube/insight/why/index.ts'
import { Namespace } from '../../../../src/kube/api/generated/core.ts'
import { partOf } from '../../../../src/kube/api/json.ts'
import { discoverKind } from '../../../../src/kube/client/discovery.ts'
import { parseManifestFile } from '../../../../src/kube/client/manifests/parse.ts'
import type { Breakages, Scene } from './scene.ts'

const DIR = 'test/e2e/pods/why/threads'
const GRADING_MS = 75_000

export const THREADS: Breakages = Object.fromEntries(
  readdirSync(DIR, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.yaml'))
    .toSorted()
    .filter((_, at) => process.env['THREADS'] === 'all' || at % 4 === 1)
    .map((file) => [`why answers the thread ${file}`, (scene) => run(scene, file)]),
)

/** A file without `says` fails with the answer, which is how a new set is graded. */
async function run(scene: Scene, file: string): Promise<void> {
  const { box, t } = scene
  const text = readFileSync(join(DIR, file), 'utf8').replaceAll('THIS-NAMESPACE', box.namespace)
  const field = (name: string) => RegExp(`^# ${name}: (.*)`, 'm').exec(text)?.[1] ?? ''
  for (const { apiVersion, kind, object } of parseManifestFile(Buffer.from(text), file)) {
    const resource = await discoverKind(box.client.api, apiVersion, kind)
    if (resource === undefined) throw new Error(`there is no kind ${kind}`)
    const namespace = resource.isNamespaced ? box.namespace : undefined
    const metadata = { namespace, ...partOf(object, 'metadata') }
    await box.client.create(resource, { ...object, metadata })
  }
  const [, from = '', to] = /--from (\S+) --to (\S+)/.exec(field('ask')) ?? []
  const question = to === undefined ? field('ask') : ([from, to] as const)
  if (field('says') !== '') await scene.says(question, RegExp(field('says')))
  else {
    await wait(GRADING_MS)
    t.comment([field('cause'), ...reportLines(await scene.ask(question), Date.now())].join('\n'))
    t.fail('it is not graded', { diagnostic: false })
  }
  await box.delete(Namespace, box.namespace)
}
