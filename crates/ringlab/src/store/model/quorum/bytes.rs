//! N, R, W and the spread as bytes, for a journal.

use crate::codec::{Malformed, Reader, write_number};
use crate::ring::{Replication, Spread};

use super::Sizes;

impl Sizes {
    /// Writes it as four numbers.
    ///
    /// ```
    /// let mut out = Vec::new();
    /// ringlab::store::model::settings::Settings::DEFAULT.sizes().encode(&mut out);
    /// assert_eq!(out, [3, 2, 2, 0], "N, R, W and the spread");
    /// ```
    pub fn encode(&self, out: &mut Vec<u8>) {
        let spread = match self.replication.spread {
            Spread::Any => 0,
            Spread::Zones => 1,
        };
        for number in [self.replication.n, self.r, self.w, spread] {
            write_number(out, number.into());
        }
    }

    /// Reads what [`encode`](Self::encode) wrote, from the front of some bytes.
    ///
    /// ```
    /// use ringlab::codec::{Malformed, Reader};
    /// use ringlab::store::model::quorum::Sizes;
    /// let sizes = Sizes::decode(&mut Reader::new(&[3, 1, 3, 0]))?;
    /// assert_eq!((sizes.replication.n, sizes.r, sizes.w), (3, 1, 3));
    /// assert_eq!(Sizes::decode(&mut Reader::new(&[3, 4, 3, 0])), Err(Malformed), "R is above N");
    /// # Ok::<(), Malformed>(())
    /// ```
    ///
    /// # Errors
    ///
    /// [`Malformed`] for anything else, and for numbers out of their bounds.
    pub fn decode(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let mut next = || u32::try_from(reader.number()?).map_err(|_| Malformed);
        let (n, r, w) = (next()?, next()?, next()?);
        let spread = match next()? {
            0 => Spread::Any,
            1 => Spread::Zones,
            _ => return Err(Malformed),
        };
        let replication = Replication { n, spread };
        let sizes = Self { replication, r, w };
        sizes.check().map_err(|_| Malformed)?;
        Ok(sizes)
    }
}
