import { errorText, SILENT_LOG, UsageError } from '../../../base/index.ts'
import { SECURITY_SETTINGS, type ControlPlaneSettings } from '../../settings/control-plane.ts'
import { changed } from '../../../base/settings/setting.ts'

// For a process that only starts a control plane. With the defaults, these load none of its code.

/** Rejects with a `UsageError` for an unknown controller or add-on. */
export async function checkChoices({
  controllers,
  addons = [],
}: {
  readonly controllers: readonly string[]
  readonly addons?: readonly string[]
}): Promise<void> {
  const isUsual =
    controllers.every((entry) => entry === '*') &&
    addons.every((entry) => entry === '*' || entry === 'none')
  if (isUsual) return
  const { selectAddons, selectControllers } = await import('../controller-selection.ts')
  check('--controllers: ', () => selectControllers(controllers))
  check('--addons: ', () => selectAddons(addons))
}

/** Rejects with a `UsageError` for a bad range of Services. */
export async function checkRanges(settings: ControlPlaneSettings): Promise<void> {
  const { given, serviceClusterIpRange, serviceNodePortRange } = settings
  if (!('service-cluster-ip-range' in given || 'service-node-port-range' in given)) return
  const { readRanges } = await import('../../apiserver/allocation/service-ranges.ts')
  check('', () => readRanges(serviceClusterIpRange, serviceNodePortRange))
}

/** Rejects for a bad range of Services, and for a bad file or flag of audit, encryption or OIDC. */
export async function checkRangesAndFiles(settings: ControlPlaneSettings): Promise<void> {
  await checkRanges(settings)
  if (Object.keys(changed(SECURITY_SETTINGS, settings.given)).length === 0) return
  const { loadApiSecurity } = await import('./api-security.ts')
  loadApiSecurity(settings, SILENT_LOG)
}

function check(prefix: string, choose: () => unknown): void {
  try {
    choose()
  } catch (cause) {
    throw new UsageError(prefix + errorText(cause), { cause })
  }
}
