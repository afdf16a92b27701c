import { resolve } from 'node:path'
import type { Log } from '../../../base/index.ts'
import { readRanges } from '../../apiserver/index.ts'
import type { ControlPlaneOptions } from '../control-plane.ts'
import { selectAddons, selectControllers } from '../controller-selection.ts'
import type { ManifestFolder } from '../manifests/index.ts'
import { addonsLike } from '../like-k3s/addons.ts'
import { likenessOf, type DistributionProfile } from '../like-k3s/index.ts'
import type { ControlPlaneSettings } from '../../settings/control-plane.ts'
import { loadApiSecurity } from './api-security.ts'

/** The one use of the control plane's settings. `holder` names the process in the Leases. */
export function controlPlaneOptions(
  settings: ControlPlaneSettings,
  holder: string,
  log: Log,
): Omit<ControlPlaneOptions, 'listeners' | 'main'> {
  const likeness = likenessOf(settings.like)
  if (likeness === undefined && (settings.disable.length > 0 || settings.k3sManifests !== '')) {
    log.warn('--disable and --k3s-manifests have no effect without --like k3s')
  }
  return {
    ...loadApiSecurity(settings, log),
    keys: settings.objectKeysDir,
    tlsSans: settings.tlsSan,
    advertiseAddress: settings.advertiseObjectAddress || undefined,
    egressSocket: settings.objectEgressSocket || undefined,
    manifests: manifestFolders(settings, likeness),
    eventTtlMs: settings.eventTtl,
    ranges: readRanges(settings.serviceClusterIpRange, settings.serviceNodePortRange),
    components: {
      holder,
      controllers: selectControllers(settings.controllers, settings.clusterCidr),
      runsScheduler: settings.scheduler,
      takesHeartbeats: settings.leaseHeartbeats,
      nodeFailoverSeconds: settings.nodeFailoverTime || undefined,
      podSecurity: settings.podSecurity,
      addons: likeness ? addonsLike(likeness, settings) : selectAddons(settings.addons),
    },
  }
}

function manifestFolders(
  { manifests, k3sManifests, disable }: ControlPlaneSettings,
  likeness: DistributionProfile | undefined,
): readonly ManifestFolder[] {
  const own = manifests === '' ? [] : [{ dir: manifests }]
  // One folder has one inventory, so it cannot be followed in both ways.
  const isTaken = manifests !== '' && resolve(manifests) === resolve(k3sManifests)
  if (likeness === undefined || k3sManifests === '' || isTaken) return own
  return [...own, { dir: k3sManifests, likeK3s: { components: likeness.components, disable } }]
}
