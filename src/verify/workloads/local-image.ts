import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { writeImageArchive } from '../../kube/addons/images/write-archive.ts'
import { findProgram, runProgram } from '../../os/index.ts'
import { writePublishedArchive } from './published-image.ts'

const LOADER_CACHE = '/etc/ld.so.cache'
const BASE_FILES = {
  'etc/passwd': 'root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n',
  'etc/group': 'root:x:0:\nnogroup:x:65534:\n',
}

/** An image of busybox and other programs of this machine, which needs no outside registry. */
export interface HostBuiltTestImage {
  readonly name: string
  /** Installed programs, by their name in /bin. Their libraries come with them. */
  readonly programs?: Readonly<Record<string, string>>
  /** Files and folders of this machine, at the same paths. A program's libraries come with it. */
  readonly paths?: readonly string[]
  /** Texts by their path. */
  readonly files?: Readonly<Record<string, string>>
  /** Modes by path. A path that is no file becomes a directory. */
  readonly modes?: Readonly<Record<string, number>>
  readonly entrypoint?: readonly string[]
  readonly user?: string
  readonly cmd?: readonly string[]
}

/**
 * Writes the image as an OCI archive, by default in the form of a published image. The `plain` form
 * has one platform and one layer, for programs that cannot import the other, such as Keelson 0.5.0.
 */
export async function writeLocalImage(
  file: string,
  image: HostBuiltTestImage,
  form: 'published' | 'plain' = 'published',
): Promise<void> {
  const { name, entrypoint = [], cmd = ['sh'], user } = image
  const rootDir = mkdtempSync(join(tmpdir(), 'keelson-image-'))
  const place = (path: string): string => {
    mkdirSync(dirname(join(rootDir, path)), { recursive: true })
    return join(rootDir, path)
  }
  try {
    for (const [as, program] of Object.entries({ busybox: 'busybox', ...image.programs })) {
      const path = findProgram(program)
      if (path === undefined) throw new Error(`${program} is not installed`)
      copyFileSync(path, place(`bin/${as}`))
      for (const library of await librariesOf(path)) copyFileSync(library, place(library))
    }
    for (const path of image.paths ?? []) {
      cpSync(path, place(path), { recursive: true, dereference: true })
      for (const library of await librariesOf(path)) copyFileSync(library, place(library))
    }
    // The loader finds a library outside its default folders only through this file.
    if (existsSync(LOADER_CACHE)) copyFileSync(LOADER_CACHE, place(LOADER_CACHE))
    for (const applet of (await runProgram(['busybox', '--list'])).trim().split('\n')) {
      if (applet !== 'busybox') symlinkSync('busybox', place(`bin/${applet}`))
    }
    for (const [path, text] of Object.entries({ ...BASE_FILES, ...image.files })) {
      writeFileSync(place(path), text)
    }
    for (const [path, mode] of Object.entries({ '.': 0o755, tmp: 0o1777, ...image.modes })) {
      if (!existsSync(place(path))) mkdirSync(place(path))
      chmodSync(place(path), mode)
    }
    await (form === 'plain' ? writeImageArchive : writePublishedArchive)(file, {
      name,
      rootDir,
      entrypoint,
      cmd,
      env: ['PATH=/bin'],
      ...(user && { user }),
    })
  } finally {
    rmSync(rootDir, { recursive: true, force: true })
  }
}

/** `ldd` fails on a static program, which needs none. */
async function librariesOf(program: string): Promise<readonly string[]> {
  const listing = await runProgram(['ldd', program]).catch(() => '')
  // A position-independent program may need no library, and still the loader.
  if (listing.includes('statically linked')) return librariesOf('/bin/sh')
  return listing.match(/\/\S+(?= \(0x)/g) ?? []
}
