import { join } from 'node:path'
import { aborted, type Log } from '../../base/index.ts'
import { ApiListener } from '../../kube/control-plane/api-listener.ts'
import { realClock } from '../../os/index.ts'
import { serveJson } from '../../rpc/json-socket/index.ts'
import { close, type SupervisedComponent } from '../../os/supervisor/index.ts'
import { superviseChild } from '../../kube/control-plane/child/member-child.ts'
import { browserTls } from '../../store/settings/options/server-tls.ts'
import { OneTimeConsoleLinks } from './one-time-console-links.ts'
import { CONSOLE_COMMAND, CONSOLE_SOCKET, type ConsoleSetup } from './setup.ts'
import type { MemberSettings } from '../../store/settings/member-settings.ts'
import type { ControlPlaneSettings } from '../../kube/settings/control-plane.ts'
import type { ConsoleSettings } from './settings.ts'

const WILDCARD = /^(https?:\/\/)(0\.0\.0\.0|\[[0:]+\])(?=:)/

type ConsoleHostSettings = MemberSettings & ControlPlaneSettings & ConsoleSettings

interface MemberConsoleDirs {
  readonly dataDir: string
  readonly keysDir: string
}

/** Serves `--listen-console-urls`. The member binds the ports, and starts a child on first use. */
export function ownConsole(
  flags: ConsoleHostSettings,
  folders: MemberConsoleDirs,
  log: Log,
): SupervisedComponent<{ close(): Promise<void> }> {
  return { name: 'the console', start: (signal) => serve(flags, folders, log, signal), stop: close }
}

async function serve(
  flags: ConsoleHostSettings,
  { dataDir, keysDir }: MemberConsoleDirs,
  log: Log,
  signal: AbortSignal,
): Promise<{ close(): Promise<void> }> {
  const tls = await browserTls(flags, dataDir, log)
  const listeners = await Promise.all(flags.listenConsoleUrls.map((url) => ApiListener.listen(url)))
  const urls = listeners.map(({ url }) => url)
  const clientUrls = flags.advertiseClientUrls
  const caFile = flags.trustedCaFile
  const objectUrls = flags.listenObjectUrls
  const objectUrl = objectUrls.find((url) => url.startsWith('https:')) ?? objectUrls[0]
  const setup: ConsoleSetup = {
    urls,
    dataDir,
    tls,
    clientUrls,
    caFile,
    needsCertificate: caFile !== '' || flags.clientCertAuth,
    kube: objectUrl === undefined ? undefined : { url: withHost(objectUrl, '127.0.0.1'), keysDir },
    logsDebug: flags.logLevel === 'debug',
  }
  const child = { title: 'the console', command: CONSOLE_COMMAND, setup, log }
  const address = withHost(urls[0] ?? '', new URL(clientUrls[0] ?? '').hostname || 'localhost')
  const links = new OneTimeConsoleLinks(address, realClock)
  const linkSocket = await serveJson(join(dataDir, CONSOLE_SOCKET), async (request) =>
    'redeem' in request ? links.redeem(String(request.redeem)) : links.issue(),
  )
  if (setup.needsCertificate) {
    log.info('passwords cannot sign in to the console: the store requires client certificates')
  }
  for (const url of urls) log.info('serving the console', { address: url })
  const visits = listeners.map(({ firstConnection }) => firstConnection)
  const supervised = Promise.race([...visits, aborted(signal)]).then(
    () => superviseChild(listeners, child, signal),
    () => undefined,
  )
  return {
    close: async () => {
      for (const listener of listeners) listener.close()
      await Promise.all([supervised, linkSocket.close()])
    },
  }
}

/** A listen URL with a host that can be dialled in place of a wildcard. */
function withHost(url: string, host: string): string {
  return url.replace(WILDCARD, `$1${host}`)
}
