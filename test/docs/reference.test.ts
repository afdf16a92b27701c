import { readFileSync, writeFileSync } from 'node:fs'
import { test } from 'tap'
import { referencePage } from './reference-page.ts'

const PAGE = 'docs/cluster/reference/flags.md'

test('docs/cluster/reference/flags.md matches its generator and describes every flag', (t) => {
  const page = referencePage()
  if (process.env['REWRITE'] === '1') writeFileSync(PAGE, page)
  t.equal(readFileSync(PAGE, 'utf8'), page, 'REWRITE=1 regenerates it')
  t.notMatch(page, /\| {2}\|$/m, 'every flag is described')
  t.end()
})
