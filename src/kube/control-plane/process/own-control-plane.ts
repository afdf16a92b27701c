import type { Socket } from 'node:net'
import { hostname } from 'node:os'
import { aborted, sleep, type Log } from '../../../base/index.ts'
import { connect } from '../../../client/index.ts'
import { fencedHolder, reportGone } from '../departures.ts'
import { ApiListener } from '../api-listener.ts'
import { realClock } from '../../../os/index.ts'
import { serveSocketPair } from '../../../rpc/http2/index.ts'
import { localChannel, type RpcServiceTable } from '../../../rpc/index.ts'
import { untilApiIsUsed } from './api-in-use.ts'
import { checkRangesAndFiles } from './check-settings.ts'
import { CONTROL_PLANE_COMMAND, type ControlPlaneSetup } from './messages.ts'
import { CONTROL_PLANE_SETTINGS, type ControlPlaneSettings } from '../../settings/control-plane.ts'
import { changed, type GivenSettingTexts } from '../../../base/settings/setting.ts'
import { close, type SupervisedComponent, type LiveValue } from '../../../os/supervisor/index.ts'
import { superviseChild } from '../child/member-child.ts'
import type { CheckedMemberSettings } from '../../../store/process/check-settings.ts'
import { watchPeers, type SilentPeerMonitorHost } from './silent-peers.ts'
import type { MemberSettings } from '../../../store/settings/member-settings.ts'

/** Delays loading on the other members, so that it does not slow the first client's request. */
const LOAD_DELAY_MS = 3000
/** The member keeps the API's ports and address, so clients would wait for a frozen child. */
const CHILD = { title: 'the control plane', command: CONTROL_PLANE_COMMAND, endsIfFrozen: true }

type HostSettings = CheckedMemberSettings<MemberSettings & ControlPlaneSettings>

/** What the control plane needs of its member. */
export interface ControlPlaneHostMember extends Pick<
  SilentPeerMonitorHost,
  'isLeader' | 'onLeaderChange' | 'peers'
> {
  readonly id: bigint
  readonly keysDir: string
  readonly services: RpcServiceTable
  readonly receiveBytesMax: number
}

/**
 * Serves the Kubernetes API over a member's own store. The member binds the ports. The control
 * plane's process starts on the first connection, or once the API has been used on this store.
 * With manifests to apply, it starts at once. New settings restart it, while connections wait.
 */
export function ownControlPlane(
  settings: Pick<LiveValue<HostSettings>, 'value' | 'follow'>,
  member: ControlPlaneHostMember,
  log: Log,
): SupervisedComponent<{ close(): Promise<void> }> {
  return { name: CHILD.title, start: (signal) => serve(settings, member, log, signal), stop: close }
}

async function serve(
  settings: Pick<LiveValue<HostSettings>, 'value' | 'follow'>,
  {
    id,
    keysDir,
    services,
    receiveBytesMax,
    isLeader,
    onLeaderChange,
    peers,
  }: ControlPlaneHostMember,
  log: Log,
  signal: AbortSignal,
): Promise<{ close(): Promise<void> }> {
  const { flags } = settings.value
  await checkRangesAndFiles(flags)
  const urls = flags.listenObjectUrls
  const listeners = await Promise.all(urls.map((url) => ApiListener.listen(url)))
  for (const { url } of listeners) log.info('listening for objects', { address: url })
  const addresses = listeners.map(({ url, boundUrl }) => ({ url, boundUrl }))
  // A member has one control plane at a time, so a restarted one may resume its Leases at once.
  const holder = fencedHolder(hostname(), id.toString(16))
  // A trusted client bypasses etcd's authentication, which is safe only if the API server
  // authenticates every request, that is, serves HTTPS only.
  const isTrusted = urls.every((url) => url.startsWith('https:'))
  const serveStore = (socket: Socket): void => {
    serveSocketPair(socket, services, { receiveBytesMax, isTrusted })
  }
  const openChannel = (): ReturnType<typeof localChannel> => localChannel(services, isTrusted)
  const store = connect({ endpoints: ['127.0.0.1:1'], openChannel, log })
  const used = untilApiIsUsed(store, signal)
  const report = (member: bigint): Promise<void> => reportGone(store, member.toString(16))
  const view = {
    isLeader,
    onLeaderChange,
    peers,
    heartbeatMs: flags.heartbeatInterval,
    electionMs: flags.electionTimeout,
  }
  void used.then(async (isUsed) => {
    if (isUsed) await watchPeers(view, report, { clock: realClock, signal })
  })
  // Without the report, the Leases expire or the next process resumes them.
  const onCrash = (): void => {
    if (peers().length > 0) report(id).catch(() => undefined)
  }
  const run = (now: HostSettings, until: AbortSignal): Promise<void> => {
    const given = { ...givenIn(now), 'object-keys-dir': [keysDir] }
    const setup: ControlPlaneSetup = {
      given,
      addresses,
      holder,
      logsDebug: flags.logLevel === 'debug',
    }
    return superviseChild(listeners, { ...CHILD, setup, serveStore, log }, until, onCrash)
  }
  const supervised = Promise.race([
    ...(flags.manifests === '' && flags.k3sManifests === '' ? [] : [Promise.resolve()]),
    ...listeners.map(({ firstConnection }) => firstConnection),
    used.then((isUsed) => {
      return isUsed ? sleep(realClock, LOAD_DELAY_MS, signal) : aborted(signal)
    }),
  ])
    .catch(() => undefined)
    .then(() => settings.follow(givenIn, signal, run))
  return {
    close: async () => {
      for (const listener of listeners) listener.close()
      store.close()
      await supervised
    },
  }
}

function givenIn({ flags }: HostSettings): GivenSettingTexts {
  return changed(CONTROL_PLANE_SETTINGS, flags.given)
}
