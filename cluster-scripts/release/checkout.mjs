// What a release takes from the built checkout.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const root = fileURLToPath(new URL('../..', import.meta.url))
export const { version, license } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

/** dist/ keeps the output of deleted sources, so this starts from the sources. */
export function modules() {
  return readdirSync(join(root, 'src'), { recursive: true })
    .filter((file) => /(?<!\.d)\.ts$/.test(file))
    .filter((file) => !/\/generator\/|^console\/page\/|^verify\/bench\//.test(file))
    .map((file) => `dist/src/${file.replace(/ts$/, 'js')}`)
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
