import { once } from 'node:events'
import { UsageError } from '../../../base/index.ts'
import { connect, type Client } from '../../../client/index.ts'
import { maintainAdminKubeconfig } from '../admin-kubeconfig.ts'
import { startControlPlane, type ControlPlaneOptions } from '../control-plane.ts'
import { ApiListener } from '../api-listener.ts'
import { realClock } from '../../../os/index.ts'
import { http2Engine } from '../../../rpc/http2/index.ts'
import { readClientFiles } from '../../../rpc/index.ts'
import type { ObjectServeSettings } from '../../settings/object-serve.ts'
import { close, Supervisor } from '../../../os/supervisor/index.ts'
import { notifyReady } from '../../../os/supervisor/notify-ready.ts'
import { tuneEngineForObjects } from '../../../os/supervisor/tune-engine.ts'
import { checkChoices } from './check-settings.ts'
import { controlPlaneOptions } from './options.ts'
import { abortOnSignals, kubeLog, uniqueHolder } from './remote-deps.ts'

/** The timeout of a call to the store, with its retries. It outlasts an election. */
const TIMEOUT_MS = 10_000
const KEEPALIVE = { keepaliveIntervalMs: 10_000, keepaliveTimeoutMs: 6000 }

/**
 * `keelson object serve`: runs a control plane over a separate store, until SIGINT or SIGTERM.
 * `chosen` overrides what the settings say.
 */
export async function serveAlone(
  settings: ObjectServeSettings,
  chosen: Partial<ControlPlaneOptions> = {},
): Promise<void> {
  const { kubeconfig: file, objectKeysDir: keysDir } = settings
  await checkChoices(settings)
  if (settings.noControllers && settings.manifests !== '') {
    throw new UsageError(
      '--manifests needs the system namespaces, which --no-controllers leaves out',
    )
  }
  tuneEngineForObjects()
  const log = kubeLog()
  const options = { ...controlPlaneOptions(settings, uniqueHolder(), log), ...chosen }
  const main = await openStore(settings.etcdServers, settings)
  const overrides = new Map<string, Client>()
  for (const [resource, urls] of settings.etcdServersOverrides ?? []) {
    overrides.set(resource, await openStore(urls, settings))
  }
  const supervisor = new Supervisor(log)
  try {
    const listeners: ApiListener[] = []
    for (const url of settings.listenObjectUrls) {
      listeners.push(
        await supervisor.start({ name: url, start: () => ApiListener.listen(url), stop: close }),
      )
    }
    const [first, ...others] = listeners
    if (first === undefined) throw new UsageError('--listen-object-urls needs a URL')
    if (file !== undefined) {
      const target = { file, keysDir, server: first.url }
      await supervisor.start({
        name: 'the kubeconfig',
        start: (signal) => maintainAdminKubeconfig(target, { clock: realClock, log, signal }),
      })
    }
    await supervisor.start({
      name: 'the control plane',
      start: () =>
        startControlPlane(
          {
            ...options,
            components: settings.noControllers ? undefined : options.components,
            listeners: [first, ...others],
            main,
            overrides,
            root: `${settings.etcdPrefix.replace(/\/$/, '')}/`,
            compactionMs: settings.etcdCompactionInterval,
          },
          { clock: realClock, log },
        ),
      ready: ({ ready }) => ready,
      stop: close,
    })
    const stopped = once(abortOnSignals(), 'abort').then(() => supervisor.stop())
    if (await supervisor.ready()) await notifyReady(process.env['NOTIFY_SOCKET'], log)
    await stopped
  } finally {
    await supervisor.stop()
  }
}

async function openStore(
  endpoints: readonly string[],
  { etcdCafile: ca, etcdCertfile: cert, etcdKeyfile: key }: ObjectServeSettings,
): Promise<Client> {
  if ((cert === '') !== (key === '')) {
    throw new UsageError('--etcd-certfile and --etcd-keyfile must be given together')
  }
  const tls = ca === '' && cert === '' ? {} : { tls: await readClientFiles({ ca, cert, key }) }
  return connect({
    endpoints,
    timeoutMs: TIMEOUT_MS,
    // Leaves time for a second endpoint, where there is one.
    attemptTimeoutMs: endpoints.length > 1 ? TIMEOUT_MS / 2 : TIMEOUT_MS,
    openChannel: (url) => http2Engine.connect(url, { ...KEEPALIVE, ...tls }),
  })
}
