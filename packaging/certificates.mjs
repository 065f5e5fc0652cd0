// Prints the certificate authorities that the image trusts: Mozilla's, which are compiled into Node.
// The build machine's own bundle would also have the private authorities that were added there.

import { rootCertificates } from 'node:tls';

console.log(`# Mozilla's root certificates, as in Node ${process.version}. See THIRD-PARTY-NOTICES.txt.`);
console.log(rootCertificates.join('\n'));
