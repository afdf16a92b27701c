import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Command, InvalidArgumentError, Option } from 'commander'
import { bytesText } from '../../base/index.ts'
import { parseImageReference } from '../../kube/api/objects/image-reference.ts'
import type { ImageStore } from '../../kube/addons/images/image-store.ts'
import type {
  ContainerdImageName,
  ContainerdImageStore,
} from '../../machines/containerd/containerd-image-store.ts'
import { showProgress } from '../../store/ctl/output/progress.ts'
import { UP_DIR } from '../../machines/layout/installed-dir.ts'
import { directory } from '../flags/read-argument.ts'
import { show, write, type CliOutputFormat, type CommandResultView } from '../printer.ts'

interface ImageCommandFlags {
  readonly dataDir?: string
  readonly output: CliOutputFormat
  readonly name?: string
}

/** `keelson image`: manages a machine's images, or those of `keelson up`, running or not. */
export function imageCommand(): Command {
  const image = new Command('image').description(
    'manage the container images on this machine, or in the registry of keelson up',
  )
  image
    .command('load')
    .description(
      'load images from an OCI or docker save archive (plain, or compressed with gzip or zstd)',
    )
    .argument('<file>', 'the archive, or - for standard input')
    .option('--name <name>', 'the name of the image, in place of those in the archive', imageName)
    .action((file: string, _flags: object, self: Command) => load(file, self.optsWithGlobals()))
  image
    .command('list')
    .description('list the images that were loaded, pushed or cached')
    .action((_flags: object, self: Command) => list(self.optsWithGlobals()))
  image
    .command('remove')
    .description('remove images and free their space; the nodes of keelson up keep their copies')
    .argument('<names...>', 'image names, such as nginx:1.27')
    .action((names: string[], _flags: object, self: Command) =>
      remove(names, self.optsWithGlobals()),
    )
  for (const command of image.commands) {
    const option = new Option(
      '--data-dir <dir>',
      `the cluster's data directory (default: ./${UP_DIR} if keelson up has used it, ` +
        "or this machine's directory)",
    )
    command.addOption(option.argParser(directory))
  }
  return image
}

async function load(file: string, flags: ImageCommandFlags): Promise<void> {
  if (file === '-' && process.stdin.isTTY) {
    throw new InvalidArgumentError('- reads a pipe, as in docker save IMAGE | keelson image load -')
  }
  const machine = await openMachine(flags)
  if (machine === undefined && flags.dataDir === undefined && !existsSync(UP_DIR)) {
    warn(
      `this host has no cluster yet, so the image is stored in ./${UP_DIR}, where only ` +
        'keelson up uses it; after keelson init or keelson join, load the image again',
    )
  }
  if (process.stderr.isTTY) console.error('loading the archive ...')
  const images = await (machine === undefined
    ? loadIntoRegistry(file, flags)
    : machine.load(file === '-' ? process.stdin : file, { name: flags.name, warn }))
  const rows = images.map((image) => [image.name, image.digest])
  const lines = images.map((image) => `loaded ${image.name} (${image.digest})`)
  await report(lines, { json: { images }, head: ['name', 'digest'], rows }, flags.output)
}

function warn(text: string): void {
  console.error(`warning: ${text}`)
}

async function loadIntoRegistry(
  file: string,
  { dataDir = UP_DIR, name }: ImageCommandFlags,
): Promise<readonly ContainerdImageName[]> {
  const { loadArchive } = await import('../../kube/addons/images/load-archive.ts')
  const { checkPlatform } = await import('../../kube/addons/images/archive-contents.ts')
  const store = await openStore(dataDir)
  const progress = await showProgress({ stderrIsTerminal: process.stderr.isTTY }, bytesText)
  return loadArchive(store, file === '-' ? process.stdin : file, {
    name,
    check: (contents) => {
      // A warning must not share its line with the progress.
      progress.end()
      checkPlatform(contents, warn)
    },
    onProgress: (done, total) => {
      if (total !== undefined) progress.set(done, total)
    },
  }).finally(progress.end)
}

async function list(flags: ImageCommandFlags): Promise<void> {
  const { dataDir = UP_DIR, output } = flags
  const { listImages } = await import('../../kube/addons/images/manage.ts')
  const ofNode = await (await openMachine(flags))?.listWithDigests()
  const images =
    ofNode?.map((image) => ({ ...image, source: 'node' })) ??
    (existsSync(storeDir(dataDir)) ? await listImages(await openStore(dataDir)) : [])
  const ifEmpty = `there are no images ${ofNode ? 'on this machine' : `in ${dataDir}`}`
  const rows = images.map(({ name, digest, size, source }) => [
    name,
    digest,
    bytesText(size),
    source,
  ])
  await show(
    { json: { images }, head: ['name', 'digest', 'size', 'source'], rows, ifEmpty },
    output,
  )
}

async function remove(names: readonly string[], flags: ImageCommandFlags): Promise<void> {
  const { dataDir = UP_DIR, output } = flags
  const machine = await openMachine(flags)
  if (machine === undefined && !existsSync(storeDir(dataDir))) {
    throw new Error(`there are no images in ${dataDir}`)
  }
  const { removeByName } = await import('../../kube/addons/images/manage.ts')
  const json = await (machine?.remove(names) ?? removeByName(await openStore(dataDir), names))
  const { removed, freedBytes } = json
  const lines = [...removed.map((name) => `removed ${name}`), `freed ${bytesText(freedBytes)}`]
  await report(lines, { json, head: ['removed'], rows: removed.map((name) => [name]) }, output)
}

async function openMachine({
  dataDir,
}: ImageCommandFlags): Promise<ContainerdImageStore | undefined> {
  return (await import('../../machines/process/machine-images.ts')).machineImages(dataDir)
}

function report(
  lines: readonly string[],
  view: CommandResultView,
  output: CliOutputFormat,
): Promise<void> {
  return output === 'simple' ? write(`${lines.join('\n')}\n`) : show(view, output)
}

/** Imports the store here, because every command loads this file. */
async function openStore(dataDir: string): Promise<ImageStore> {
  const { ImageStore } = await import('../../kube/addons/images/image-store.ts')
  return ImageStore.open(storeDir(dataDir))
}

function storeDir(dataDir: string): string {
  return join(dataDir, 'registry')
}

function imageName(text: string): string {
  const reference = parseImageReference(text)
  if (reference !== undefined && reference.digest === undefined) return text
  throw new InvalidArgumentError('want a lowercase name with an optional tag, such as app:1.0')
}
