import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { packageFile } from '../../src/base/packages/index.ts'
import * as source from '../../src/cli/bundle.ts'

test('the CLI in src/ runs its source, although a bundle is built', async (t) => {
  t.equal(source.loadBundle(), undefined)
})

test('the build produces a loadable CLI bundle that includes the API documents', async (t) => {
  const built = (await import(packageFile('dist/src/cli/bundle.js'))) as typeof source
  t.type(built.loadBundle()?.runKeelson, 'function')
  const folder = packageFile('dist/bundle')
  const documents = readdirSync(folder).filter((name) => /^packed-documents-.*\.js$/.test(name))
  const sizes = documents.map((name) => statSync(join(folder, name)).size)
  t.ok(Math.max(...sizes) > 100_000, 'with what the API says of itself')
})
