import {
  ISSUER,
  type ServiceAccountTokenIssuer,
  type TokenRefusal,
  type AuthenticatedTokenUser,
} from './service-account-token-issuer.ts'
import type { ApiUser } from './user.ts'

/** Verifies a bearer token for one of `audiences`. */
export type BearerTokenVerifier = (
  token: string,
  audiences: readonly string[],
) => Promise<AuthenticatedTokenUser | TokenRefusal>

/** A kind of token that is valid for the API server alone. */
export interface ApiOnlyTokenVerifier {
  read(token: string): Promise<ApiUser | undefined>
}

/** Tries service account tokens, and then the other kinds. Requests and TokenReviews share it. */
export function bearerReader(
  accounts: ServiceAccountTokenIssuer,
  others: readonly ApiOnlyTokenVerifier[],
): BearerTokenVerifier {
  return async (token, audiences) => {
    const account = await accounts.check(token, audiences)
    if (account.user !== undefined || !audiences.includes(ISSUER)) return account
    for (const kind of others) {
      const user = await kind.read(token)
      if (user !== undefined) return { user, audiences: [ISSUER] }
    }
    return account
  }
}
