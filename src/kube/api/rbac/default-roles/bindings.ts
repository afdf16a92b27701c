import type { Subject } from '../../generated/rbac.ts'
import { account, group, user } from './notation.ts'

const CONTROLLER_MANAGER = user('system:kube-controller-manager')
const SCHEDULER = user('system:kube-scheduler')
const AUTHENTICATED = group('system:authenticated')

/**
 * The subjects of each binding, by its name; a RoleBinding's is `namespace/name`. A binding refers
 * to the role of the same name. Those of `system:controller:` ClusterRoles are not listed.
 */
export const SUBJECTS: Readonly<Record<string, readonly Subject[]>> = {
  'cluster-admin': [group('system:masters')],
  'system:basic-user': [AUTHENTICATED],
  'system:discovery': [AUTHENTICATED],
  'system:kube-controller-manager': [CONTROLLER_MANAGER],
  'system:kube-dns': [account('kube-dns')],
  'system:kube-scheduler': [SCHEDULER],
  'system:monitoring': [group('system:monitoring')],
  // The Node authorizer grants nodes their rights.
  'system:node': [],
  'system:node-proxier': [user('system:kube-proxy')],
  'system:public-info-viewer': [AUTHENTICATED, group('system:unauthenticated')],
  'system:service-account-issuer-discovery': [group('system:serviceaccounts')],
  'system:volume-scheduler': [SCHEDULER],
  'kube-public/system:controller:bootstrap-signer': [account('bootstrap-signer')],
  'kube-system/system::extension-apiserver-authentication-reader': [CONTROLLER_MANAGER, SCHEDULER],
  'kube-system/system::leader-locking-kube-controller-manager': [
    CONTROLLER_MANAGER,
    account('kube-controller-manager'),
    account('leader-election-controller'),
  ],
  'kube-system/system::leader-locking-kube-scheduler': [SCHEDULER, account('kube-scheduler')],
  'kube-system/system:controller:bootstrap-signer': [account('bootstrap-signer')],
  'kube-system/system:controller:cloud-provider': [account('cloud-provider')],
  'kube-system/system:controller:token-cleaner': [account('token-cleaner')],
}

/** The role of each binding whose name differs from it. */
export const ROLE_NAMES: Readonly<Record<string, string>> = {
  'keelson:kubelet-client': 'system:kubelet-api-admin',
  'system::extension-apiserver-authentication-reader': 'extension-apiserver-authentication-reader',
}
