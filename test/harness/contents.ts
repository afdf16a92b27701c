// What a release writes into a cluster, and what today's program must find there. All goes through
// kubectl, as a user's scripts do.
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { listBackups, openPlace } from '../../src/store/backup/archive/index.ts'
import { findProgram, runProgram } from '../../src/os/index.ts'
import { writeLocalImage, type HostBuiltTestImage } from '../../src/verify/workloads/local-image.ts'
import { startUp } from './up.ts'
import { MAIN, temporaryDir } from './processes.ts'
import { until } from './until.ts'

/** Also fit to be a sandbox's image. */
export const IMAGE = 'example.test/busybox:1'
export const PATIENCE_MS = 120_000

const BUSYBOX: HostBuiltTestImage = { name: IMAGE, cmd: ['sleep', '999'] }
const WAIT = `--timeout=${PATIENCE_MS}ms`
const WIDGETS = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties: {size: {type: integer, x-kubernetes-validations: [rule: self <= 10]}}`
const CLAIM = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}`

const widget = (name: string, size: number): string =>
  JSON.stringify({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name }, size })

/** Runs kubectl with the words of a line, and resolves with its output. */
export type Kubectl = (line: string, input?: string) => Promise<string>

/** What cannot be told in advance about the objects that were written. */
export interface Written {
  readonly token: string
  readonly uids: string
  /** The store's revision after the last write. */
  readonly revision: number
}

/** `enter` is the start of a command line that runs a program where the API is in reach. */
export function kubectlWith(
  t: Test,
  flags: readonly string[],
  enter: readonly string[] = [],
): Kubectl {
  const own = [findProgram('kubectl') ?? 'kubectl', `--cache-dir=${temporaryDir(t)}`, ...flags]
  return async (line, input) =>
    (await runProgram([...enter, ...own, '-n=shop', ...line.split(' ')], { input })).trim()
}

/** The image with the user of distroless images. A pod that needs root sets `runAsUser: 0`. */
export function asNonRoot(image: HostBuiltTestImage): HostBuiltTestImage {
  return { ...image, user: '65532:65532' }
}

/** Writes {@link IMAGE} as an archive into `dir`, and returns its path. A release needs `plain`. */
export async function writeImage(dir: string, form?: 'plain'): Promise<string> {
  const file = join(dir, 'image.tar')
  await writeLocalImage(file, BUSYBOX, form)
  return file
}

/** The same with a user that is not root. */
export async function writeNonRootImage(dir: string): Promise<string> {
  const file = join(dir, 'image.tar')
  await writeLocalImage(file, asNonRoot(BUSYBOX))
  return file
}

function uidsOf(kubectl: Kubectl): Promise<string> {
  return kubectl('get cm/settings secret/login sa/robot widget/first -o=jsonpath={..uid}')
}

/** Writes built-in and custom objects, and has a token signed. */
export async function writeObjects(kubectl: Kubectl): Promise<Written> {
  await kubectl('create namespace shop')
  await kubectl('create -f -', WIDGETS)
  await kubectl(`wait crd/widgets.example.com --for=condition=Established ${WAIT}`)
  await kubectl('create -f -', widget('first', 3))
  await kubectl('create secret generic login --from-literal=password=swordfish')
  await kubectl('create serviceaccount robot')
  const revision = await kubectl(
    'create configmap settings --from-literal=colour=green -o=jsonpath={.metadata.resourceVersion}',
  )
  // The token of a recording must last as long as its CA.
  const token = await kubectl('create token robot --duration=87600h')
  return { token, uids: await uidsOf(kubectl), revision: Number(revision) }
}

/** The objects are the same ones, and their rules hold. */
export async function checkObjects(t: Test, kubectl: Kubectl, written: Written): Promise<void> {
  t.equal(await uidsOf(kubectl), written.uids, 'the objects keep their uids')
  t.equal(await kubectl('get cm/settings -o=jsonpath={.data.colour}'), 'green')
  t.equal(await kubectl('get secret/login -o=jsonpath={.data.password}'), btoa('swordfish'))
  t.equal(await kubectl('get widget/first -o=jsonpath={.size}'), '3')
  t.match(await kubectl('create -f -', widget('second', 10)), 'created')
  await t.rejects(kubectl('create -f -', widget('third', 11)), /self <= 10/)
}

/** The key that signed the old token still counts. */
export async function checkToken(t: Test, kubectl: Kubectl, { token }: Written): Promise<void> {
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token } }
  const user = await kubectl(
    'create -f - -o=jsonpath={.status.user.username}',
    JSON.stringify(review),
  )
  t.equal(user, 'system:serviceaccount:shop:robot', 'the old token is valid')
}

/** Starts a pod with the volume, which adds a line to a file there and prints that file. */
async function startWriter(kubectl: Kubectl, name: string): Promise<void> {
  const script = `echo ${name} >>/data/file; cat /data/file; exec sleep 999`
  const volumeMounts = [{ name: 'data', mountPath: '/data' }]
  const spec = {
    containers: [{ name: 'main', image: IMAGE, command: ['sh', '-c', script], volumeMounts }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    terminationGracePeriodSeconds: 0,
  }
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }
  await kubectl('create -f -', JSON.stringify(pod))
}

async function logWith(kubectl: Kubectl, pod: string, text: RegExp): Promise<string> {
  let log = ''
  const hasText = async (): Promise<boolean> => {
    log = await kubectl(`logs ${pod}`).catch(String)
    return text.test(log)
  }
  await kubectl(`wait pod/${pod} --for=condition=Ready ${WAIT}`)
  await until(`the log of ${pod} has ${text}`, hasText, PATIENCE_MS)
  return log
}

/** Claims a local volume, and leaves a pod running that has written to it. */
export async function writeVolume(kubectl: Kubectl): Promise<void> {
  await kubectl(`wait storageclass/standard serviceaccount/default --for=create ${WAIT}`)
  await kubectl('create -f -', CLAIM)
  await startWriter(kubectl, 'old')
  await logWith(kubectl, 'old', /^old$/)
}

/** The old pod starts again on its volume, and a new pod gets the same volume. */
export async function checkVolume(t: Test, kubectl: Kubectl): Promise<void> {
  await logWith(kubectl, 'old', /^old\nold$/)
  await startWriter(kubectl, 'new')
  t.equal(await logWith(kubectl, 'new', /^new$/m), 'old\nold\nnew', 'the volume has its file')
}

/** The volume of {@link checkVolume} moves to the second node. */
export async function checkMove(t: Test, kubectl: Kubectl, kubeconfig: string): Promise<void> {
  await kubectl(`wait node --all --for=condition=Ready ${WAIT}`)
  await kubectl('delete pod old new')
  const move = ['volume', 'move', 'shop/data', '--to=node-2', `--kubeconfig=${kubeconfig}`]
  t.match(await runProgram([process.execPath, MAIN, ...move]), /node-1, node-2$/m)
  await startWriter(kubectl, 'moved')
  t.equal(await logWith(kubectl, 'moved', /^moved$/m), 'old\nold\nnew\nmoved')
}

/** Waits until a scheduled backup in `folder` has the objects, and its keys lie beside it. */
export async function awaitBackup(folder: string, { revision }: Written): Promise<void> {
  const place = openPlace({ url: folder, s3Endpoint: '', s3Region: '' }, {})
  const isTaken = async (): Promise<boolean> => {
    const { name = '', origin } = (await listBackups(place)).at(-1) ?? {}
    const keys = name.replace(/\.db$/, '.keys.tar')
    return (origin?.revision ?? 0) >= revision && readdirSync(folder).includes(keys)
  }
  await until('a backup has the objects', isTaken, PATIENCE_MS)
}

/** Restores a backup with today's `keelson up`, checks it, and returns a kubectl for it. */
export async function checkRestore(t: Test, backup: string, written: Written): Promise<Kubectl> {
  const flags = ['--members=1', '--nodes=0', '--no-console', `--restore=${backup}`]
  const { kubeconfig } = await startUp(t, temporaryDir(t), flags)
  const kubectl = kubectlWith(t, [`--kubeconfig=${kubeconfig}`])
  await checkObjects(t, kubectl, written)
  return kubectl
}
