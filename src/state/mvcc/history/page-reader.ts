import { assert } from '../../../base/index.ts'
import type { Page } from './page.ts'
import type { Pages } from './pages.ts'

/** Where a read finds the page that has a record. */
export interface PageReader {
  pageOf(main: number, sub: number): Page
}

/**
 * For who reads much, and once: its pages push no others out of memory. The last one is kept, since
 * keys that follow each other were often written so. That it may have been written anew meanwhile
 * does not matter: a page never changes, and whoever reads has pinned what he reads.
 */
export class PassingReader implements PageReader {
  readonly #pages: Pages
  #last: Page | undefined

  constructor(pages: Pages) {
    this.#pages = pages
  }

  pageOf(main: number, sub: number): Page {
    const last = this.#last
    if (last?.has(last.find(main, sub), main, sub) === true) return last
    const page = this.#pages.passedPage({ main, sub })
    assert(page !== undefined, 'history that is read has a page')
    this.#last = page
    return page
  }
}
