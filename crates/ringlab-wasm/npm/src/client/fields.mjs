// The field names of the batch API, which the HTTP transport and the simulated one both use.

/** @import { Operation } from './transport.js' */

/**
 * Converts an operation to the fields of the batch API, except for the key and the value, which each
 * transport encodes in its own way.
 * @param {Operation} operation
 */
export function batchFields({ op, contentType, ttl, expiresAt, context, ifMatch, ifAbsent, by }) {
  return {
    op,
    content_type: contentType,
    ttl,
    by,
    expires_at_ms: expiresAt,
    context,
    if_match: ifMatch,
    if_none_match: ifAbsent ? '*' : undefined,
  };
}
