import type { Log } from '../../base/index.ts'
import { ApiListener } from '../../kube/control-plane/listener.ts'
import { superviseChild } from '../child/supervise.ts'
import type { ServerFlags } from '../flags/server-flags.ts'
import { browserTls } from '../server/server-tls.ts'
import { CONSOLE_COMMAND, type ConsoleSetup } from './setup.ts'

const WILDCARD = /^(https?:\/\/)(0\.0\.0\.0|\[[0:]+\])(?=:)/

/** Serves `--listen-console-urls`. The member binds the ports, and a child does the rest. */
export async function serveOwnConsole(
  flags: ServerFlags,
  { dataDir, keysDir }: { readonly dataDir: string; readonly keysDir: string },
  log: Log,
): Promise<{ close(): Promise<void> }> {
  const tls = await browserTls(flags, dataDir, log)
  const listeners = await Promise.all(
    flags.list('listen-console-urls').map((url) => ApiListener.listen(url)),
  )
  const urls = listeners.map(({ url }) => url)
  const clientUrls = flags.list('advertise-client-urls')
  const caFile = flags.text('trusted-ca-file')
  const objectUrls = flags.list('listen-object-urls')
  const objectUrl = objectUrls.find((url) => url.startsWith('https:')) ?? objectUrls[0]
  const setup: ConsoleSetup = {
    urls,
    address: withHost(urls[0] ?? '', new URL(clientUrls[0] ?? '').hostname || 'localhost'),
    dataDir,
    tls,
    clientUrls,
    caFile,
    needsCertificate: caFile !== '' || flags.bool('client-cert-auth'),
    kube: objectUrl === undefined ? undefined : { url: withHost(objectUrl, '127.0.0.1'), keysDir },
    logsDebug: flags.text('log-level') === 'debug',
  }
  const closing = new AbortController()
  const child = { title: 'the console', command: CONSOLE_COMMAND, setup, log }
  const supervised = superviseChild(listeners, child, closing.signal)
  return {
    close: async () => {
      closing.abort()
      for (const listener of listeners) listener.close()
      await supervised
    },
  }
}

/** A listen URL with a host that can be dialled in place of a wildcard. */
function withHost(url: string, host: string): string {
  return url.replace(WILDCARD, `$1${host}`)
}
