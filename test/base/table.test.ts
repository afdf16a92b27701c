import { test } from 'tap'
import { paint } from '../../src/base/terminal/paint.ts'
import { tableLines } from '../../src/base/terminal/table.ts'

void test('columns line up although a cell has wide characters or colours', async (t) => {
  const red = paint(true, 'red', 'no')
  const rows = [
    ['NAME', 'UP'],
    ['東京都', 'yes'],
    [red, ''],
  ]
  t.same(tableLines(rows), ['NAME    UP', '東京都  yes', red])
  t.equal(
    tableLines([
      [red, 'a'],
      ['name', 'b'],
    ])[0],
    `${red}    a`,
  )
})

void test('a box has its rules, and a cell may have several lines', async (t) => {
  const rows = [
    ['ID', 'N'],
    ['a\nb', '1'],
    ['ccccc', '2'],
  ]
  t.same(tableLines(rows, { rules: 'head', align: (_, row) => (row === 0 ? 'center' : 'right') }), [
    '┌───────┬───┐',
    '│  ID   │ N │',
    '├───────┼───┤',
    '│     a │ 1 │',
    '│     b │   │',
    '│ ccccc │ 2 │',
    '└───────┴───┘',
  ])
  t.equal(tableLines(rows, { rules: 'rows' }).filter((line) => line.startsWith('├')).length, 2)
})
