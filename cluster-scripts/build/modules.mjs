// Writes src/ as JavaScript into dist/src, module by module. Node strips no types below
// node_modules, so the installed package needs them. The bundle is made from them too.
import { globSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { transformSync } from 'rolldown/utils'

const root = fileURLToPath(new URL('../..', import.meta.url))
const OPTIONS = {
  tsconfig: false,
  typescript: { onlyRemoveTypeImports: true, rewriteImportExtensions: true },
  jsx: { importSource: 'preact' },
}

/** Also deletes the modules whose source is gone. */
export function writeModules() {
  const outdated = new Set(globSync('dist/src/**/*.js', { cwd: root }))
  for (const file of globSync('src/**/*.{ts,tsx}', { cwd: root })) {
    const { code, errors } = transformSync(file, readFileSync(root + file, 'utf8'), OPTIONS)
    if (errors.length > 0) throw new Error(errors.map(({ message }) => message).join('\n'))
    const output = `dist/${file.replace(/tsx?$/, 'js')}`
    if (outdated.delete(output) && readFileSync(root + output, 'utf8') === code) continue
    mkdirSync(dirname(root + output), { recursive: true })
    // A process that starts meanwhile must not read half a module.
    const draft = `${root}${output}.${process.pid}`
    writeFileSync(draft, code)
    renameSync(draft, root + output)
  }
  for (const output of outdated) rmSync(root + output, { force: true })
}
