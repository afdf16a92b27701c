import { CONTROL_PLANE_SETTINGS, SECURITY_SETTINGS } from './control-plane.ts'
import {
  address,
  between,
  bool,
  file,
  growingList,
  list,
  named,
} from '../../base/settings/kinds.ts'
import { ETCD_SETTINGS } from './object-serve.ts'
import { grouped, type ParsedSettings } from '../../base/settings/setting.ts'

/** The flags that mean the same to kube-apiserver and to `keelson object serve`. */
export const SHARED_SETTINGS = {
  ...ETCD_SETTINGS,
  ...SECURITY_SETTINGS,
  'event-ttl': CONTROL_PLANE_SETTINGS['event-ttl'],
  'service-cluster-ip-range': CONTROL_PLANE_SETTINGS['service-cluster-ip-range'],
  'service-node-port-range': CONTROL_PLANE_SETTINGS['service-node-port-range'],
}

/** The flags of the `kube-apiserver` that `keelson envtest` writes. Any other has no effect. */
export const KUBE_APISERVER_SETTINGS = {
  ...SHARED_SETTINGS,
  ...grouped('Serving:', {
    'advertise-address': address(undefined, 'address in the endpoints of the Service kubernetes'),
    'bind-address': address('127.0.0.1', 'address to listen on'),
    'cert-dir': named('<dir>')('', 'directory with apiserver.crt and apiserver.key'),
    'secure-port': between(1, 65_535)('6443', 'port to listen on'),
    'tls-cert-file': file('', 'serving certificate; overrides the certificate in --cert-dir'),
    'tls-private-key-file': file('', 'key of the serving certificate'),
  }),
  ...grouped('Access and admission:', {
    'allow-privileged': bool(
      'true',
      'privileged containers are always allowed, so false is ignored',
    ),
    'authorization-mode': growingList(
      'AlwaysAllow',
      'AlwaysAllow, or RBAC and Node, each of which also enables the other',
    ),
    'client-ca-file': file('', 'CA of client certificates'),
    'disable-admission-plugins': growingList('', 'admission plugins to turn off'),
    'enable-admission-plugins': growingList('', 'admission plugins to turn on: NodeRestriction'),
    'service-account-signing-key-file': file('', 'P-256 key that signs service account tokens'),
  }),
  controllers: list('', {
    help: "Keelson's controllers to run; kube-apiserver has no such flag",
    group: 'Kubernetes:',
  }),
}

export type KubeApiserverSettings = ParsedSettings<typeof KUBE_APISERVER_SETTINGS>
