// What a release takes from the built checkout.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const root = fileURLToPath(new URL('../..', import.meta.url))
export const { version, license } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

/** The modules that run. The console's page is bundled, and the generators need devDependencies. */
export function modules() {
  const exclude = ['**/generator', 'dist/src/console/page']
  return globSync('dist/src/**/*.js', { cwd: root, exclude })
}

/** dist/bundle keeps the chunks of earlier builds, so this starts from the entry. */
export function chunks() {
  const read = (name) => readFileSync(join(root, 'dist/bundle', name), 'utf8')
  const names = new Set([read('entry')])
  for (const name of names) {
    for (const [, other] of read(name).matchAll(/\brequire\(["'`]\.\/([^"'`/]+\.js)["'`]\)/g)) {
      names.add(other)
    }
  }
  return [...names].map((name) => `dist/bundle/${name}`)
}
