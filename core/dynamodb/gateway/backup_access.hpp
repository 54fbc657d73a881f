// Reads and changes the catalog's backups. As in catalog_access.hpp, a failure
// ends the exchange, and no rights are checked.

#pragma once

#include "covey/core/cluster/ring/key_span.hpp"
#include "covey/core/dynamodb/gateway/backup_record.hpp"
#include "covey/core/dynamodb/gateway/catalog_access.hpp"

namespace covey::core::dynamodb {

using backup_handler = std::function<void(const backup_record&)>;

/// Throws unless an archiver is running.
void require_archiver(const api_exchange& x);

/// Waits some seconds for a point that has all earlier writes, and tells `done`
/// whether the archive has it.
void await_new_point(api_exchange& x, const std::function<void(bool)>& done);

/// Calls `visit` for the backups in a range of `backup_key`s that are not
/// deleted or expired, until it returns false, and then calls `done`.
void visit_backups(api_exchange& x, key_span keys,
                   const std::function<bool(const backup_record&)>& visit,
                   const std::function<void()>& done);
/// Fails with a BackupNotFoundException.
void find_backup(api_exchange& x, const std::string& table,
                 const std::string& id, const backup_handler& done);

/// Waits briefly for the archiver to take the backup's point, so that the
/// caller's next writes are normally not in the backup.
void create_backup(api_exchange& x, const table_ptr& table,
                   const std::string& name, const backup_handler& done);
void delete_backup(api_exchange& x, const backup_record& old,
                   const backup_handler& done);

/// As `alter_table`, for an `edit` that deletes the table. Refuses while a
/// backup or point-in-time recovery still needs the items, and adds the system
/// backup if there is to be one.
void delete_table(api_exchange& x, const std::string& name,
                  const std::function<void(table_record&)>& edit,
                  const table_handler& done);

} // namespace covey::core::dynamodb
