//! Starts a server on each state that a crash, or a damaged sector, may leave of a scenario.

use std::collections::HashSet;
use std::error::Error;
use std::fs;
use std::hash::{BuildHasher, RandomState};
use std::rc::Rc;

use tokio::sync::oneshot;

use super::disk::{Disk, Image};
use super::network::World;
use super::owed::Owed;
use super::scenario::{Recording, Scenario};
use super::server::{STEPS_MAX, identity, start};
use crate::handlers::payload::Payload;
use crate::server::GroupError;
use crate::storage::wal::faults::{self, Call};
use crate::storage::wal::format::{SECTOR_BYTES, is_zero};
use crate::storage::wal::tests::begun;
use crate::storage::wal::{LogError, SettingsError};

/// Tries every sequence of so many crashes, of which each but the first strikes the recovery from the one before.
pub(super) fn crash(scenario: &Scenario, crashes: u32) {
    let recording = scenario.record();
    let mut search = Search { scenario, hasher: RandomState::new(), tried: HashSet::new() };
    search.crash(Disk::default(), &recording, crashes).unwrap_or_else(|error| panic!("{error}"));
    println!("{} calls, {} states", recording.calls.len(), search.tried.len());
}

struct Search<'a> {
    scenario: &'a Scenario,
    hasher: RandomState,
    tried: HashSet<u64>,
}

impl Search<'_> {
    fn crash(&mut self, mut disk: Disk, recording: &Recording, crashes: u32) -> Result<(), String> {
        for (made, (call, owed)) in (1..).zip(&recording.calls) {
            disk.call(call);
            for (image, lost) in disk.power_failures() {
                if self.tried.insert(self.hasher.hash_one((&image, owed, crashes))) {
                    self.recover(Disk::with(image), owed, crashes - 1).map_err(|error| {
                        format!(
                            "the power fails after call {made}. Not synced, and lost: [{lost}]. Then {error}"
                        )
                    })?;
                }
            }
            // A kill differs from a power failure that loses nothing only in what a later one can lose.
            if crashes > 1 && !disk.is_synced() {
                self.recover(disk.clone(), owed, crashes - 1)
                    .map_err(|error| format!("the process is killed after call {made}. Then {error}"))?;
            }
        }
        Ok(())
    }

    fn recover(&mut self, disk: Disk, owed: &Owed, crashes: u32) -> Result<(), String> {
        let (recording, alarms) =
            restart(self.scenario, &disk.cached(), owed).map_err(|error| error.to_string())?;
        if !alarms.is_empty() {
            return Err(format!("the server finds damage: {}", alarms.join("; ")));
        }
        if crashes > 0 { self.crash(disk, &recording, crashes) } else { Ok(()) }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Harm {
    Zeroed,
    Garbled,
    FlippedInOneBit,
}

/// After each sync, damages each sector that has changed since the one before; and now and then each sector of each file.
pub(super) fn damage(scenario: &Scenario) {
    const ALL_SECTORS_EVERY: usize = 40;
    let (mut disk, mut before, mut once_zero) = (Disk::default(), Image::new(), HashSet::new());
    let (mut syncs, mut states, mut unnoticed) = (0_usize, 0, 0);
    // The sectors of the log's latest write.
    let mut last_write = Vec::new();
    for (made, (call, owed)) in (1..).zip(&scenario.record().calls) {
        disk.call(call);
        if !matches!(call, Call::Sync(_) | Call::SyncDirectory) {
            continue;
        }
        syncs += 1;
        let image = disk.cached();
        let mut all = Vec::new();
        for (name, bytes) in &image {
            all.extend((0..bytes.len().div_ceil(SECTOR_BYTES)).map(|number| (name.clone(), number)));
        }
        let changed: Vec<_> =
            all.iter().filter(|at| sector(&image, at) != sector(&before, at)).cloned().collect();
        match call {
            Call::Sync(path) if path.extension().is_some_and(|it| it == "log") => {
                let name = path.file_name().unwrap().to_str().unwrap();
                let of_segment = all.iter().filter(|at| at.0 == name);
                // With its trailer, a segment loses the knowledge of what its sectors held.
                let is_cut = before.get(name).is_some_and(|before| before.len() > image[name].len());
                once_zero.extend(of_segment.filter(|at| is_cut || is_zero(sector(&before, at))).cloned());
                if !is_cut {
                    last_write.clone_from(&changed);
                }
            }
            _ => {}
        }
        let damaged = if syncs.is_multiple_of(ALL_SECTORS_EVERY) { &all } else { &changed };
        for at @ (name, number) in damaged.iter().filter(|_| !owed.is_nothing()) {
            for harm in [Harm::Zeroed, Harm::Garbled, Harm::FlippedInOneBit] {
                let Some(harmed) = harmed(&image, at, harm) else { continue };
                states += 1;
                match restart(scenario, &harmed, owed) {
                    Ok(_) => {}
                    Err(error) if is_refusal(&*error) => {}
                    // The limit in docs/storage.md: the sector looks as if the write had never reached it.
                    Err(_) if harm == Harm::Zeroed && last_write.contains(at) && once_zero.contains(at) => {
                        unnoticed += 1;
                    }
                    Err(error) => {
                        panic!("after call {made}, sector {number} of {name} is {harm:?}. Then {error}")
                    }
                }
            }
        }
        before = image;
    }
    println!("{states} states, of which {unnoticed} cannot be told from a torn write");
}

/// Empty beyond the end of the file.
fn sector<'a>(image: &'a Image, (name, number): &(String, usize)) -> &'a [u8] {
    image.get(name).and_then(|bytes| bytes.chunks(SECTOR_BYTES).nth(*number)).unwrap_or_default()
}

/// None if the harm changes nothing.
fn harmed(image: &Image, (name, number): &(String, usize), harm: Harm) -> Option<Image> {
    let mut harmed = image.clone();
    let sector = harmed.get_mut(name)?.chunks_mut(SECTOR_BYTES).nth(*number)?;
    match harm {
        Harm::Zeroed => sector.fill(0),
        Harm::Garbled => sector.iter_mut().for_each(|byte| *byte ^= 0xa5),
        Harm::FlippedInOneBit => sector[sector.len() / 2] ^= 0x80,
    }
    (harmed != *image).then_some(harmed)
}

/// Whether the server has not started because it found damage.
fn is_refusal(error: &(dyn Error + 'static)) -> bool {
    matches!(error.downcast_ref(), Some(LogError::Damaged { .. }))
        || matches!(error.downcast_ref(), Some(GroupError::Lost { .. }))
        || matches!(error.downcast_ref(), Some(SettingsError::Damaged(_)))
}

/// Starts server 0 on these files, and checks it. One that needs no peers must also answer a query of each group. Returns what it
/// did, and the damage that it reported.
fn restart(
    scenario: &Scenario,
    image: &Image,
    owed: &Owed,
) -> Result<(Recording, Vec<String>), Box<dyn Error>> {
    let (dir, world) = (faults::scratch_directory(), Rc::<World>::default());
    image.iter().for_each(|(name, bytes)| fs::write(dir.path().join(name), bytes).unwrap());
    let mut recording = Recording::begin(owed.clone());
    if owed.is_nothing() {
        begun(dir.path(), identity(0))?; // The crash may have struck `init`.
    }
    let mut started = start(scenario, &world, 0, dir.path())?;
    owed.check(&started)?;
    for group in (0..scenario.groups).filter(|_| scenario.servers == 1) {
        let (done, mut answer) = oneshot::channel();
        started.server.query(group, Payload::default(), done);
        let numbers = (0..STEPS_MAX).find_map(|_| {
            world.idle_until(started.server.next_deadline()?);
            started.server.step().unwrap();
            answer.try_recv().ok()
        });
        recording.take_calls();
        recording.owed.note_read(
            &started,
            group,
            &numbers.ok_or("a query gets no answer")?.map_err(crate::support::error::Error::from)?,
        )?;
    }
    recording.take_calls();
    Ok((recording, started.alarms))
}
