import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'tap'
import { inDocs, inTests, pages } from './pages.ts'

/** Every match's first group, with the page that it stands on. */
function findAll(pattern: RegExp) {
  return pages.flatMap((page) =>
    [...readFileSync(page, 'utf8').matchAll(pattern)].map(([, text = '']) => ({ page, text })),
  )
}

function anchorsOf(page: string) {
  return [...readFileSync(page, 'utf8').matchAll(/^#+ (.*)$/gm)].map(([, title = '']) =>
    title
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  )
}

const links = findAll(/\]\((?!https?:)([^)]+)\)/g).map(({ page, text }) => {
  const [path = '', anchor] = text.split('#')
  return { page, target: path === '' ? page : join(dirname(page), path), anchor }
})

test('every relative link in the docs points to an existing file and heading', (t) => {
  const broken = links.filter(
    ({ target, anchor }) =>
      !existsSync(target) || (anchor !== undefined && !anchorsOf(target).includes(anchor)),
  )
  t.strictSame(broken, [])
  t.end()
})

test('every docs page is linked from the README, a table of contents or ARCHITECTURE.md', (t) => {
  const lists = [
    'README.md',
    'ARCHITECTURE.md',
    'docs/README.md',
    'docs/store/README.md',
    'docs/cluster/README.md',
  ]
  const listed = links.filter(({ page }) => lists.includes(page)).map(({ target }) => target)
  const orphans = inDocs.filter((page) => !listed.includes(page))
  t.strictSame(orphans, [])
  t.end()
})

/** The store's only links into the second book. Each sends a user of the cluster to its page. */
const SEE_ALSO = [
  'docs/store/README.md -> docs/cluster/README.md',
  'docs/store/key-history.md -> docs/cluster/rewind.md',
  'docs/store/members.md -> docs/cluster/add-and-remove-machines.md',
  'docs/store/reference/moving-from-etcd.md -> docs/cluster/moving-from-k3s.md',
]

test("the store's book links into the cluster's only from the listed places", (t) => {
  const crossings = links
    .filter(
      ({ page, target }) => page.startsWith('docs/store/') && target.startsWith('docs/cluster'),
    )
    .map(({ page, target }) => `${page} -> ${target}`)
  t.strictSame(crossings.toSorted(), SEE_ALSO, "put what the store's users need into their book")
  t.end()
})

test("each page of a book is in that book's table of contents", (t) => {
  for (const book of ['docs/store/', 'docs/cluster/']) {
    const contents = `${book}README.md`
    const listed = links.filter(({ page }) => page === contents).map(({ target }) => target)
    const others = inDocs.filter((page) => page.startsWith(book) && page !== contents)
    t.strictSame(
      others.filter((page) => !listed.includes(page)),
      [],
      book,
    )
  }
  t.end()
})

test('docs/testing.md links to the page of each suite', (t) => {
  const listed = links.filter(({ page }) => page === 'docs/testing.md').map(({ target }) => target)
  t.strictSame(
    inTests.filter((page) => !listed.includes(page)),
    [],
  )
  t.end()
})

test('every source file that a docs page names exists', (t) => {
  const named = findAll(/`([\w/-]+\/[\w.-]+\.(?:ts|mjs|service)|(?:src|test)\/[\w/-]+)`/g)
  const missing = named.filter(
    ({ text }) =>
      !['.', 'src', 'src/store', 'src/kube', 'test/harness'].some((base) =>
        existsSync(join(base, text)),
      ),
  )
  t.ok(named.length > 0)
  t.strictSame(missing, [])
  t.end()
})
