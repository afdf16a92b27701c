import { Secret, ServiceAccount } from '../../api/generated/core.ts'
import { keyOf, keysOf, type ObjectName } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import { narrowed } from '../../client/cache/informers.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { remove, update } from '../../client/runner/writes.ts'
import { confirm } from '../confirm.ts'

/** Makes the token of a service account for the Secret with this name. */
export type SignServiceAccountToken = (
  account: ServiceAccount['metadata'],
  secret: string,
) => string

const NAME = 'serviceaccount-token-controller'
const ACCOUNT_NAME = 'kubernetes.io/service-account.name'
const ACCOUNT_UID = 'kubernetes.io/service-account.uid'
const TOKENS = narrowed(Secret, { fieldSelector: 'type=kubernetes.io/service-account-token' })
const BY_ACCOUNT: InformerIndex<Secret> = {
  resource: TOKENS,
  termsOf: (one) => [keyOf(accountOf(one))],
}

/**
 * Fills Secrets of the type `kubernetes.io/service-account-token`, and deletes them with their
 * service account. It fills none until {@link withTokenSigner} gives it the key.
 */
export const tokenSecrets: Controller = defineController<
  Secret,
  never,
  SignServiceAccountToken | undefined
>({
  name: NAME,
  for: TOKENS,
  watches: [
    watch(ServiceAccount, (now, before, view) => {
      const account = now ?? before
      const secrets = account ? view.find(BY_ACCOUNT, keyOf(account.metadata)) : []
      return keysOf(secrets)
    }),
  ],
  plan(secret, { get, rootCa, observed: sign }) {
    const { namespace, name, annotations } = secret.metadata
    const account = get(ServiceAccount, accountOf(secret))
    if (!belongsTo(secret, account)) {
      const isGone = confirm('the service account is gone', async (client) => {
        return !belongsTo(secret, await client.get(ServiceAccount, accountOf(secret)))
      })
      return { writes: [isGone, remove(TOKENS, secret)] }
    }
    if (sign === undefined) return {}
    const data = {
      ...secret.data,
      ...(rootCa === undefined ? {} : { 'ca.crt': base64(rootCa) }),
      namespace: secret.data?.['namespace'] || base64(namespace),
      token: secret.data?.['token'] || base64(sign(account.metadata, name)),
    }
    if (isSame(data, secret.data)) return {}
    const marked = { ...annotations, [ACCOUNT_UID]: account.metadata.uid }
    const metadata = { ...secret.metadata, annotations: marked }
    return { writes: [update(TOKENS, { ...secret, metadata, data })] }
  },
  planAbsent({ namespace, name }, { list }) {
    const writes = list(ServiceAccount, namespace).flatMap((account) => {
      const secrets = account.secrets?.filter((one) => one.name !== name)
      const isListed = secrets?.length !== account.secrets?.length
      return isListed ? [update(ServiceAccount, { ...account, secrets })] : []
    })
    return { writes }
  },
})

/** Gives the token controller, if it is among `controllers`, the means to sign. */
export function withTokenSigner(
  controllers: readonly Controller[],
  sign: SignServiceAccountToken,
): readonly Controller[] {
  return controllers.map((one) => (one.name === NAME ? { ...one, source: () => sign } : one))
}

function accountOf({ metadata }: Secret): ObjectName {
  return { namespace: metadata.namespace, name: metadata.annotations?.[ACCOUNT_NAME] ?? '' }
}

/** A Secret that was filled for an earlier account of the same name does not. */
function belongsTo(secret: Secret, account: ServiceAccount | undefined): account is ServiceAccount {
  const uid = secret.metadata.annotations?.[ACCOUNT_UID]
  return account !== undefined && (!uid || uid === account.metadata.uid)
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64')
}
