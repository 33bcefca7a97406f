//! Real servers under faults of disks, networks, clocks and processes.

mod campaign;
mod fences;
#[cfg(target_os = "linux")]
mod full_disk;
mod hostile;
mod invariant;
mod keys;
mod lineage;
mod load;
mod names;
#[cfg(target_os = "linux")]
mod networks;
mod new_disks;
mod offers;
mod outsiders;
mod processes;
mod recovery;
mod removed_directory;
mod repair;
mod runs;
mod settings;
mod snapshots;
mod wall_clock;
