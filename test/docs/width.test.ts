import { readFileSync } from 'node:fs'
import { test } from 'tap'
import { pages } from './pages.ts'

/** Prose is wrapped at about 120 columns, so that a diff shows what changed. */
const COLUMNS_MAX = 125

/** Nobody edits this page, and its lists are as long as the program's tables make them. */
const GENERATED = 'docs/store/reference/etcd.md'

const TABLE_ROW = /^\s*\|/
const ONE_LINK = /^\s*(- )?\(?!?\[[^\]]*\]\([^)]*\)\S*$/

/** The numbers of the lines of prose that are too long. */
function longLines(text: string): readonly number[] {
  let isCode = false
  return text.split('\n').flatMap((line, at) => {
    if (line.trimStart().startsWith('```')) isCode = !isCode
    const isProse = !isCode && !TABLE_ROW.test(line) && !ONE_LINK.test(line)
    return isProse && line.length > COLUMNS_MAX ? [at + 1] : []
  })
}

test("the docs' line width check exempts only tables, code and lone links", (t) => {
  const words = 'word '.repeat(30)
  const link = `[${words}](page.md)`
  const lines = [words, `| ${words} |`, '```sh', words, '```', `${link}.`, `${link} and more`]
  t.strictSame(longLines(lines.join('\n')), [1, 7])
  t.end()
})

test('no prose line in the docs exceeds 125 columns', (t) => {
  const written = pages.filter((page) => page !== GENERATED)
  const long = written.flatMap((page) =>
    longLines(readFileSync(page, 'utf8')).map((line) => `${page}:${line}`),
  )
  t.strictSame(long, [], 'wrap these at 120 columns')
  t.end()
})
