import { test } from 'tap'
import { checkClientPage, CLIENT_PAGES } from './pages.ts'

for (const page of CLIENT_PAGES) {
  void test(`the snippets of ${page}.md compile and run`, (t) => checkClientPage(t, '.', page))
}
