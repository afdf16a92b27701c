import { execFile } from 'node:child_process'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { packageFile } from '../../src/base/packages/index.ts'
import { SkippedError, type Case } from './case.ts'

const EMBED = pathToFileURL(packageFile('dist/src/store/embed/index.js')).href

/** Prints the milliseconds from the import to the first acknowledged write. */
const PROGRAM = `
const begin = performance.now()
const { embed } = await import(${JSON.stringify(EMBED)})
await using store = await embed({ dataDir: process.argv[1] })
await store.put('key', 'value')
process.stdout.write(String(performance.now() - begin))
`

/** Times the start of an embedded member in a new process, on a new directory or on a used one. */
export function embeddedStart(directory: 'new' | 'used'): Case['prepare'] {
  return async () =>
    async ({ contender }) => {
      if (contender.name !== 'keelson') {
        throw new SkippedError('notServed', 'only the Keelson of this checkout is embedded')
      }
      await using dir = await mkdtempDisposable(join(tmpdir(), 'keelson-embed-'))
      if (directory === 'used') await timeProgram(dir.path)
      return { serving: await timeProgram(dir.path) }
    }
}

async function timeProgram(dataDir: string): Promise<number> {
  const args = ['--input-type=module', '--eval', PROGRAM, dataDir]
  return Number((await promisify(execFile)(process.execPath, args)).stdout)
}
