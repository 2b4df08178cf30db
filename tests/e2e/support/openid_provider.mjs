// Runs an OpenID provider that issues access tokens to the client `ann`.
// Arguments: the port, then KID=PEM_FILE for each published key. The first key signs.
import { createPrivateKey } from 'node:crypto'
import { readFileSync } from 'node:fs'
import Provider from '../../../src/admin/console/node_modules/oidc-provider/lib/index.js'

const [port, ...keys] = process.argv.slice(2)

function privateJwk(argument) {
  const [, kid, path] = argument.match(/^(.*?)=(.*)$/)
  return { ...createPrivateKey(readFileSync(path)).export({ format: 'jwk' }), kid }
}

// The issuer ends with a slash, as Auth0's does. The roles are nested, as Keycloak's are.
const provider = new Provider(`http://127.0.0.1:${port}/`, {
  jwks: { keys: keys.map(privateJwk) },
  clients: [{
    client_id: 'ann',
    client_secret: 'secret',
    token_endpoint_auth_method: 'client_secret_post',
    grant_types: ['client_credentials'],
    redirect_uris: [],
    response_types: [],
  }],
  ttl: { ClientCredentials: 3600 },
  extraTokenClaims: () => ({ realm_access: { roles: ['offline_access', 'operator'] } }),
  features: {
    devInteractions: { enabled: false },
    clientCredentials: { enabled: true },
    resourceIndicators: {
      getResourceServerInfo: (_, resource) =>
        ({ scope: '', audience: resource.replace('urn:', ''), accessTokenFormat: 'jwt' }),
    },
  },
})
provider.listen(Number(port), '127.0.0.1')
