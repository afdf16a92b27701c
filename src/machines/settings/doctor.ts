import { oneOf, toggle } from '../../base/settings/kinds.ts'
import { INIT_SETTINGS } from './machine.ts'
import type { ParsedSettings } from '../../base/settings/setting.ts'

/** The flags of `keelson doctor`. It takes those flags of `init` that change what a host needs. */
export const DOCTOR_SETTINGS = {
  for: oneOf(
    'up',
    'init',
    'join',
  )(
    undefined,
    'check the requirements of this command (default: init if you are root, otherwise up)',
  ),
  strict: toggle('false', 'exit with status 1 on warnings as well as on failures'),
  try: toggle(
    'false',
    'run a self-test: start a pod on each node, and test DNS, a Service, ' +
      'a NetworkPolicy and a volume',
  ),
  bundle: toggle('false', 'write an archive for a bug report into the working directory'),
  config: INIT_SETTINGS.config,
  'data-dir': INIT_SETTINGS['data-dir'],
  'root-dir': INIT_SETTINGS['root-dir'],
  'runtime-endpoint': INIT_SETTINGS['runtime-endpoint'],
  'node-ip': INIT_SETTINGS['node-ip'],
  'pod-network': INIT_SETTINGS['pod-network'],
  'cni-conf-dir': INIT_SETTINGS['cni-conf-dir'],
  'cluster-cidr': INIT_SETTINGS['cluster-cidr'],
  'service-cluster-ip-range': INIT_SETTINGS['service-cluster-ip-range'],
  'service-proxy': INIT_SETTINGS['service-proxy'],
  'resolv-conf': INIT_SETTINGS['resolv-conf'],
  cgroups: INIT_SETTINGS.cgroups,
  port: INIT_SETTINGS.port,
}

export type DoctorSettings = ParsedSettings<typeof DOCTOR_SETTINGS>
