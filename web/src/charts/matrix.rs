//! A heat map of how much each source sends to each target.

use ringlab_core::internal::sorted;
use yew::{AttrValue, Callback, Html, Properties, component, html};

use super::figure::{Entry, Figure, Stops, use_width};
use super::geometry::{px, rect};
use super::labels::{label, shorten, widest, width_of};
use super::{Colour, Unit};

const ROWS_MAX: usize = 16;
const ROW_HEIGHT: f64 = 26.0;
const COLUMN_WIDTH_MIN: f64 = 52.0;
const COLUMN_WIDTH_MAX: f64 = 160.0;

/// An amount that moves between two nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Transfer {
    /// The index of the source's name.
    pub from: usize,
    /// The index of the target's name.
    pub to: usize,
    /// The amount.
    pub value: f64,
}

/// Properties of [`TransferMatrix`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// The caption.
    pub title: AttrValue,
    /// The names of all nodes.
    pub names: Vec<String>,
    /// The transfers. Those between the same nodes are added up.
    pub transfers: Vec<Transfer>,
    /// The unit of the amounts.
    #[prop_or_default]
    pub unit: Unit,
    /// Whether to offer SVG and PNG files.
    #[prop_or_default]
    pub export: bool,
}

/// The rows or the columns of a matrix.
pub(super) struct Side {
    /// The nodes that have a line of their own. The rest share the last line.
    nodes: Vec<usize>,
    pub(super) labels: Vec<String>,
}

impl Side {
    fn new(names: &[String], amounts: &[(usize, f64)], room: usize) -> Self {
        let mut totals = vec![0.0; names.len()];
        for &(node, amount) in amounts {
            totals[node] += amount;
        }
        let mut nodes: Vec<_> = (0..names.len())
            .filter(|&node| totals[node] > 0.0)
            .collect();
        let mut others = None;
        if nodes.len() > room {
            sorted::sort_by(&mut nodes, |&one, &other| {
                totals[other].total_cmp(&totals[one])
            });
            others = Some(format!("{} others", nodes.split_off(room - 1).len()));
        }
        let labels = nodes
            .iter()
            .map(|&node| names[node].clone())
            .chain(others)
            .collect();
        Self { nodes, labels }
    }

    fn line_of(&self, node: usize) -> usize {
        self.nodes
            .iter()
            .position(|&own| own == node)
            .unwrap_or(self.nodes.len())
    }
}

pub(super) struct Matrix {
    pub(super) rows: Side,
    pub(super) columns: Side,
    /// The amounts, row by row.
    pub(super) cells: Vec<f64>,
}

impl Matrix {
    pub(super) fn new(names: &[String], transfers: &[Transfer], columns_max: usize) -> Self {
        let transfers = transfers.iter().filter(|transfer| {
            transfer.value > 0.0 && transfer.from.max(transfer.to) < names.len()
        });
        let (sent, received): (Vec<_>, Vec<_>) = transfers
            .clone()
            .map(|&Transfer { from, to, value }| ((from, value), (to, value)))
            .unzip();
        let (rows, columns) = (
            Side::new(names, &sent, ROWS_MAX),
            Side::new(names, &received, columns_max),
        );
        let mut cells = vec![0.0; rows.labels.len() * columns.labels.len()];
        for transfer in transfers {
            cells[rows.line_of(transfer.from) * columns.labels.len()
                + columns.line_of(transfer.to)] += transfer.value;
        }
        Self {
            rows,
            columns,
            cells,
        }
    }

    fn row_and_column(&self, cell: usize) -> (usize, usize) {
        (
            cell / self.columns.labels.len(),
            cell % self.columns.labels.len(),
        )
    }

    /// Returns a cell's amount, or zero for a sum over "others", which would dwarf the rest.
    fn heat(&self, cell: usize) -> f64 {
        let (row, column) = self.row_and_column(cell);
        if row < self.rows.nodes.len() && column < self.columns.nodes.len() {
            self.cells[cell]
        } else {
            0.0
        }
    }

    fn describe(&self, cell: usize, unit: Unit) -> String {
        let (row, column) = self.row_and_column(cell);
        format!(
            "{} → {}: {}",
            self.rows.labels[row],
            self.columns.labels[column],
            unit.format(self.cells[cell])
        )
    }
}

/// Draws sources as rows and targets as columns. The smallest are summed if space is short.
#[component]
pub fn TransferMatrix(props: &Props) -> Html {
    let (node, width) = use_width();
    let unit = props.unit;
    let left = widest(&props.names).max(68.0).min(width * 0.32) + 10.0;
    let matrix = Matrix::new(
        &props.names,
        &props.transfers,
        (((width - left) / COLUMN_WIDTH_MIN) as usize).max(2),
    );
    let pitch = ((width - left) / matrix.columns.labels.len().max(1) as f64).min(COLUMN_WIDTH_MAX);
    let (top, headings) = column_headings(&matrix.columns.labels, left, pitch);
    let centre = |(row, column): (usize, usize)| {
        (
            left + (column as f64 + 0.5) * pitch,
            top + (row as f64 + 0.5) * ROW_HEIGHT,
        )
    };
    let points: Vec<_> = (0..matrix.cells.len())
        .map(|cell| centre(matrix.row_and_column(cell)))
        .collect();
    let peak = (0..points.len())
        .map(|cell| matrix.heat(cell))
        .fold(f64::MIN_POSITIVE, f64::max);
    let cells = points.iter().enumerate().map(|(cell, &(x, y))| {
        let value = matrix.cells[cell];
        let text = Some(unit.format(value)).filter(|text| width_of(text) < pitch).unwrap_or_else(|| unit.tick(value));
        html! {
            <g style={format!("--heat: {:.3}", matrix.heat(cell) / peak)}>
                { rect("c-heat", (x - pitch / 2.0 + 1.0, y - ROW_HEIGHT / 2.0 + 1.0), pitch - 2.0, ROW_HEIGHT - 2.0) }
                if value > 0.0 { { label("c-strong c-middle", (x, y), &text) } }
            </g>
        }
    });
    let names = matrix.rows.labels.iter().enumerate().map(|(row, name)| {
        label(
            "c-strong c-end",
            (left - 8.0, centre((row, 0)).1),
            &shorten(name, left - 10.0),
        )
    });
    let shapes: Html = cells.chain(names).collect();
    let size = (width, top + matrix.rows.labels.len() as f64 * ROW_HEIGHT);
    let summary = match matrix.cells.iter().sum::<f64>() {
        0.0 => "Nothing moves.".to_owned(),
        total => format!("Rows send to columns. Total: {}", unit.format(total)),
    };
    let legend = vec![Entry::new("", Colour::Muted, &summary)];
    let describe = Some(Callback::from(move |cell| {
        Html::from(matrix.describe(cell, unit))
    }));
    let stops = Stops {
        points,
        describe,
        ..Stops::default()
    };
    html! {
        <Figure {node} title={&props.title} {summary} {size} export={props.export} {legend} {stops}>{ headings }{ shapes }</Figure>
    }
}

/// Draws the targets' names, slanted if they are wider than a column, and returns their height.
fn column_headings(names: &[String], left: f64, pitch: f64) -> (f64, Html) {
    let is_slanted = widest(names) > pitch - 4.0;
    let room = widest(names).min(left + pitch / 2.0);
    let height = if is_slanted {
        (room / 2.0).ceil() + 20.0
    } else {
        20.0
    };
    let headings = names.iter().enumerate().map(|(column, name)| {
        let at = (left + (column as f64 + 0.5) * pitch, height - 10.0);
        if is_slanted {
            html! { <g transform={format!("rotate(30 {} {})", px(at.0), px(at.1))}>{ label("c-strong c-end", at, &shorten(name, room)) }</g> }
        } else {
            label("c-strong c-middle", at, name)
        }
    });
    (height, headings.collect())
}
