-- Finds databases by their labels, with the expression of LabelFilter. The wake of a database without labels writes
-- nothing here. Without a pending list, a search takes the same time also after many changes.
CREATE INDEX database_labels ON catalog.database
    USING gin (string_to_array(coalesce(view, spec -> 'tunables') #>> '{more,labels}', ',')) WITH (fastupdate = off)
    WHERE string_to_array(coalesce(view, spec -> 'tunables') #>> '{more,labels}', ',') IS NOT NULL;
