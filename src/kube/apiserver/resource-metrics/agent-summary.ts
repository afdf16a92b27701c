import type { IncomingMessage } from 'node:http'
import { parseJson } from '../../api/nesting.ts'
import type { StatsSummary } from '../../api/objects/reports/stats-summary.ts'
import { openRequest } from '../connect/dialer.ts'
import { agentOf } from '../connect/nodes.ts'
import type { ApiVerbContext } from '../context.ts'
import { HttpBodyReader } from '../http/http-body-reader.ts'
import { readSummary } from './measured-usage.ts'
import type { ScrapeNode } from './node-scraper.ts'

const PATH = '/stats/summary?only_cpu_and_memory=true'

/** Scrapes Keelson's agents and kubelets alike. */
export function agentScraper(context: ApiVerbContext): ScrapeNode {
  const bodies = new HttpBodyReader()
  return async (node, deadline) => {
    const agent = await agentOf(context, node)
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = openRequest(agent, { path: PATH }).on('response', resolve).on('error', reject)
      sent.end()
      deadline.onEnd(() => sent.destroy())
    })
    if (answer.statusCode !== 200) throw new Error(`its agent answered ${answer.statusCode}`)
    const text = (await bodies.read(answer, deadline)).toString()
    return readSummary(parseJson(text) as unknown as StatsSummary)
  }
}
