import { connect, type Client } from '../../client/index.ts'
import { Http2Channel } from '../../rpc/http2/client/index.ts'
import { messagePortChannel } from '../../rpc/http2/threads/index.ts'
import type { MemberThread } from './member-thread.ts'
import type { EmbedOptions } from './options.ts'
import { ownEndpointOf } from './server-flags.ts'

/** The program's client of its member. */
export function connectTo(thread: MemberThread, options: EmbedOptions): Client {
  const { login, timeoutMs } = options
  const own = ownEndpointOf(options)
  return connect({
    endpoints: [own],
    // `status` and `moveLeader` may name the client port of another member.
    openChannel: (url) =>
      url === own ? messagePortChannel((port) => thread.connect(port)) : new Http2Channel(url),
    login,
    ...(timeoutMs !== undefined && { timeoutMs }),
  })
}
