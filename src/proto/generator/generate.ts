/**
 * Writes the generated files of the store, of CRI and of CSI from proto/.
 * With `--check` it writes nothing and fails when one of them is stale.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { generatedTexts } from './generated-texts.ts'

const folder = new URL('../../', import.meta.url)

for (const [file, text] of await generatedTexts()) {
  const path = fileURLToPath(new URL(file, folder))
  if (!process.argv.includes('--check')) writeFileSync(path, text)
  else if (readFileSync(path, 'utf8') !== text) {
    process.stderr.write(`src/${file} is stale: run node src/proto/generator/generate.ts\n`)
    process.exitCode = 1
  }
}
