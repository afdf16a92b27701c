/** Writes `generated/` from the Go modules of a release of Kubernetes. */
import { writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { format, resolveConfig } from 'prettier'
import { errorText } from '../../../base/index.ts'
import { HEAD, tableTexts } from './tables.ts'

const source = new URL('../generated/', import.meta.url)

async function generate(version: string): Promise<void> {
  for (const [name, text] of tableTexts(version)) {
    writeFileSync(new URL(`${name}.ts`, source), text)
  }
  // Imported only now, so that the types come from the new tables.
  for (const [group, text] of (await import('./objects-text.ts')).objectsTexts()) {
    const filepath = fileURLToPath(new URL(`${group}.ts`, source))
    const options = { ...(await resolveConfig(filepath)), filepath }
    writeFileSync(filepath, await format(HEAD + text, options))
  }
}

const [, version] = /^v?(1\.\d+\.\d+)$/.exec(process.argv.slice(2).join(' ')) ?? []
if (version === undefined) {
  process.stderr.write('usage: node src/kube/api/generator/main.ts VERSION, such as 1.37.2\n')
  process.exit(2)
}
await generate(`v${version}`).catch((error: unknown) => {
  process.stderr.write(`${errorText(error)}\n`)
  process.exit(1)
})
