import { errorText, Fifo, type Clock } from '../../../base/index.ts'
import { RequestDeadline } from '../flow/request-deadline.ts'
import type { MeasuredNodeUsage } from './measured-usage.ts'

/** Requests within this time share a scrape. */
const FRESH_MS = 2000
/** An agent that nobody has asked lately needs a second to measure CPU. */
const SCRAPE_MS = 4000
/** How long a node that did not answer is not waited for. */
const SILENT_MS = 300_000
const CONCURRENT_MAX = 64

/** The usage of a node, or why it is unknown. */
export type NodeScrapeResult = MeasuredNodeUsage | { readonly problem: string }

/** Asks the agent of a node. It must release what it holds when the deadline ends. */
export type ScrapeNode = (node: string, deadline: RequestDeadline) => Promise<MeasuredNodeUsage>

interface NodeScrapeEntry {
  readonly answer: Promise<NodeScrapeResult>
  /** Infinity while the scrape waits or runs. */
  endedAt: number
  /** Whether the node's last scrape timed out. */
  isSilent: boolean
}

/** What is known of a node that is not waited for. */
export const SILENT: NodeScrapeResult = { problem: 'its agent does not answer in time' }

/** Scrapes nodes on demand, a bounded number at a time. It keeps no timer between scrapes. */
export class NodeScraper {
  readonly #clock: Clock
  readonly #scrape: ScrapeNode
  readonly #entries = new Map<string, NodeScrapeEntry>()
  readonly #waiting = new Fifo<() => void>()
  #running = 0

  constructor(clock: Clock, scrape: ScrapeNode) {
    this.#clock = clock
    this.#scrape = scrape
  }

  /** Never rejects. A node whose last scrape timed out is asked again, but not waited for. */
  of(node: string): Promise<NodeScrapeResult> {
    const known = this.#entries.get(node)
    const isFresh = known !== undefined && this.#clock.now() - known.endedAt < FRESH_MS
    const entry = isFresh ? known : this.#start(node, known?.isSilent === true)
    return entry.isSilent ? Promise.resolve(SILENT) : entry.answer
  }

  /** Forgets what no request will use, such as the metrics of deleted nodes. */
  prune(): void {
    const now = this.#clock.now()
    for (const [node, { endedAt, isSilent }] of this.#entries) {
      if (now - endedAt >= (isSilent ? SILENT_MS : FRESH_MS)) this.#entries.delete(node)
    }
  }

  #start(node: string, isSilent: boolean): NodeScrapeEntry {
    const answer = this.#inTurn(node).then((scraped) => {
      entry.endedAt = this.#clock.now()
      entry.isSilent = scraped === SILENT
      return scraped
    })
    const entry: NodeScrapeEntry = { answer, endedAt: Infinity, isSilent }
    this.#entries.set(node, entry)
    return entry
  }

  async #inTurn(node: string): Promise<NodeScrapeResult> {
    if (this.#running < CONCURRENT_MAX) this.#running++
    else await new Promise<void>((resolve) => this.#waiting.push(resolve))
    const deadline = new RequestDeadline(this.#clock, SCRAPE_MS)
    try {
      return await deadline.race(this.#scrape(node, deadline))
    } catch (error) {
      return deadline.isExceeded ? SILENT : { problem: errorText(error) }
    } finally {
      deadline.end()
      const next = this.#waiting.shift()
      if (next === undefined) this.#running--
      else next()
    }
  }
}
