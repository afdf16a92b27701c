import type { ServerResponse } from 'node:http'
import type { Member } from '../../member/index.ts'
import { html, json, text, type MemberHttpResponse } from './answer.ts'
import type { CallTraces } from './call-traces.ts'
import { commandLine, debugVars } from './debug-vars.ts'
import { profileAllocations, profileCpu } from './profiles.ts'

/** Serves a debug page. Returns undefined if it has written the response itself. */
export type DebugPage = (
  url: URL,
  response: ServerResponse,
  signal: AbortSignal,
) => Promise<MemberHttpResponse | undefined>

/** By path. */
export type DebugPages = ReadonlyMap<string, DebugPage>

/** Enables the optional debug pages. */
export interface DebugPageOptions {
  /** Whether profiles may be taken (etcd's --enable-pprof). */
  readonly profiling: boolean
  /** The source of `/debug/requests`, if calls are traced. */
  readonly traces?: CallTraces
}

/** etcd's `/debug/` pages on the client URLs. */
export function debugPages(
  member: Pick<Member, 'status'>,
  { profiling, traces }: DebugPageOptions,
): DebugPages {
  const vars: DebugPage = async () => json(debugVars(member))
  const calls: DebugPage = async () => traces?.page()
  return new Map([
    ['/debug/vars', vars],
    ...(traces === undefined ? [] : [['/debug/requests', calls] as const]),
    ...(profiling ? PROFILES : []),
  ])
}

const INDEX = `<!doctype html>
<title>Profiles</title>
<h1>Profiles of this member</h1>
<p>They are V8's, not Go's: <code>go tool pprof</code> does not read them. Chrome's developer tools
do (Performance and Memory, "Load profile"), and so does speedscope.app.</p>
<ul>
<li><a href="profile?seconds=30">profile?seconds=30</a>: where the main thread spends its time
(.cpuprofile)</li>
<li><a href="allocs?seconds=30">allocs?seconds=30</a>: sampled allocations (.heapprofile)</li>
<li><a href="cmdline">cmdline</a>: the command line of the process</li>
</ul>
<p>A heap snapshot contains private keys, so only the owner of the data directory can take
one: <code>keelson debug heap --data-dir DIR</code>.</p>
`

const HEAP_REFUSED = `The heap holds private keys, tokens and data, and this endpoint is not authenticated. The owner of the data
directory can take a heap snapshot with: keelson debug heap --data-dir DIR > member.heapsnapshot
/debug/pprof/allocs shows allocation sites without exposing data.
`

const PROFILES: readonly (readonly [string, DebugPage])[] = [
  ['/debug/pprof/', async () => html(INDEX)],
  ['/debug/pprof/heap', async () => text(403, HEAP_REFUSED)],
  ['/debug/pprof/cmdline', async () => text(200, commandLine().join('\0'))],
  [
    '/debug/pprof/profile',
    (url, response, signal) => profile(profileCpu, 'cpuprofile', url, response, signal),
  ],
  [
    '/debug/pprof/allocs',
    (url, response, signal) => profile(profileAllocations, 'heapprofile', url, response, signal),
  ],
]

const SECONDS_DEFAULT = 30
const SECONDS_MAX = 600

async function profile(
  take: typeof profileCpu,
  type: string,
  url: URL,
  response: ServerResponse,
  signal: AbortSignal,
): Promise<MemberHttpResponse> {
  const seconds = Number(url.searchParams.get('seconds') ?? SECONDS_DEFAULT)
  if (!(seconds > 0 && seconds <= SECONDS_MAX)) {
    return text(400, `seconds must be a positive number up to ${SECONDS_MAX}\n`)
  }
  const taken = await take(seconds * 1000, signal)
  if (taken === undefined) return text(500, 'another profile is being taken: try again later\n')
  nameFile(response, type)
  return json(taken)
}

function nameFile(response: ServerResponse, type: string): void {
  response.setHeader('content-disposition', `attachment; filename="keelson-${process.pid}.${type}"`)
}
